//! Each task of `docs/everyday.md` has its effect, with the rights, policies and configuration of the default chart.

use std::fs;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, OPERATOR_NAMESPACE, Operator, eventually, says};

use super::followed::Reader;
use crate::helpers::markdown::blocks;

const PAGE: &str = include_str!("../../../docs/everyday.md");

#[tokio::test]
async fn every_everyday_task_has_its_effect_with_the_default_values_of_the_chart() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let mut admin = Admin { reader: Reader::at(&cp).await?, done: Vec::new() };
    let operator = install(&cp, &admin.reader).await?;

    admin.onboard().await?;
    admin.change_inputs().await?;
    admin.keep_other_exceptions().await?;
    admin.lift_policy().await?;
    admin.remove_groups_during_rollout().await?;
    admin.rotate_secret().await?;
    admin.show_rules().await?;
    admin.find_changes(&operator).await?;
    admin.follow("Audit the namespaces").await?;
    admin.offboard().await?;

    let headings: Vec<&str> = sections().map(|(heading, _)| heading).collect();
    ensure!(admin.done == headings, "the page has {headings:?}, and the test followed {:?}", admin.done);
    Ok(())
}

/// Installs the chart with its default values, and starts a controller with its account.
pub(crate) async fn install(cp: &ControlPlane, reader: &Reader) -> Result<Operator> {
    reader.run("helm install nsclass deploy/chart -n nsclass-system --create-namespace").await?;
    reader.run("kubectl wait crd --all --for=condition=Established").await?;

    let config =
        reader.run(r"kubectl get cm nsclass-config -n nsclass-system -o jsonpath='{.data.nsclass\.yaml}'").await?;
    // No webhook is running, so the controller must not register one.
    let config = config.replace("BuiltIn", "External");
    let account = cp.service_account(OPERATOR_NAMESPACE, "nsclass-controller").await?;
    Operator::start_with(cp.kubeconfig("controller", &account)?, &config, &["--log-format=json".to_owned()]).await
}

/// Each heading of the page, with the text up to the next heading.
fn sections() -> impl Iterator<Item = (&'static str, &'static str)> {
    PAGE.split("\n##").filter_map(|section| section.trim_start_matches(['#', ' ']).split_once('\n'))
}

fn section(wanted: &str) -> Result<&'static str> {
    let (_, text) =
        sections().find(|(heading, _)| *heading == wanted).with_context(|| format!("no heading {wanted}"))?;
    Ok(text)
}

struct Admin {
    reader: Reader,
    /// The headings whose commands have run.
    done: Vec<&'static str>,
}

impl Admin {
    async fn onboard(&mut self) -> Result<()> {
        self.follow("Everyday tasks").await?;
        self.follow("Onboard a team").await?;
        self.sees_access("shop-devs", "yes").await?;

        self.reader.run("kubectl create namespace canary").await?;
        self.reader.run("kubectl label namespace canary nsclass.io/name=tenant var.nsclass.io/stage=canary").await?;
        Ok(())
    }

    async fn change_inputs(&mut self) -> Result<()> {
        self.follow("Give one namespace more quota").await?;
        self.sees(r"kubectl get quota -A -o jsonpath='{..spec.hard.requests\.cpu}'", "4 16").await?;

        let cpu = r"kubectl get quota -n shop -o jsonpath='{..spec.hard.requests\.cpu}'";
        self.follow("Raise a quota for a weekend").await?;
        self.sees(cpu, "64").await?;
        for command in ["nsclass explain shop", "nsclass audit shop"] {
            eventually(command, async || says(&self.reader.run(command).await?, &["64 in place of 4 until 2099"]))
                .await?;
        }
        let in_git = blocks(section("Raise a quota for a weekend")?, "yaml").concat().replace("2099", "2020");
        self.reader.run(&format!("kubectl patch namespace shop --type=merge -p '{in_git}'")).await?;
        self.sees(cpu, "16").await?;

        self.follow("Give one namespace another level of Pod Security").await?;
        let levels = r"kubectl get ns canary shop -o jsonpath='{..labels.pod-security\.kubernetes\.io/enforce}'";
        self.sees(levels, "restricted baseline").await
    }

    async fn keep_other_exceptions(&self) -> Result<()> {
        let exceptions = r"kubectl get namespace shop -o jsonpath='{.metadata.annotations.nsclass\.io/except}'";
        self.reader.run("kubectl annotate namespace shop nsclass.io/except=LimitRange/defaults").await?;

        for heading in ["Lift a policy for a while", "Put the policy back"] {
            ensure!(self.reader.read_text(section(heading)?).await.is_err(), "{heading}: the commands did not fail");
            self.sees(exceptions, "LimitRange/defaults").await?;
        }

        self.reader.run("kubectl annotate namespace shop nsclass.io/except-").await.map(drop)
    }

    async fn lift_policy(&mut self) -> Result<()> {
        let isolated = "kubectl get networkpolicies -A --field-selector metadata.name=same-namespace \
                        -o jsonpath='{.items[*].metadata.namespace}'";
        self.follow("Lift a policy for a while").await?;
        // A new quota proves that the operator has reconciled the namespace since the deletion.
        for cpu in ["17", "16"] {
            self.reader
                .run(&format!(
                    "kubectl annotate namespace shop quota.nsclass.io/compute=requests.cpu={cpu} --overwrite"
                ))
                .await?;
            self.sees(r"kubectl get quota -n shop -o jsonpath='{..spec.hard.requests\.cpu}'", cpu).await?;
        }
        self.sees(isolated, "canary").await?;

        self.follow("Put the policy back").await?;
        self.sees(isolated, "canary shop").await?;

        let soon = jiff::Timestamp::now() + jiff::SignedDuration::from_secs(8);
        let entry = format!("nsclass.io/except-until=NetworkPolicy/same-namespace={soon}");
        self.reader.run(&format!("kubectl annotate namespace shop {entry}")).await?;
        self.sees("kubectl get events --field-selector reason=ExceptionEnded -o name | wc -l", "1").await
    }

    async fn remove_groups_during_rollout(&mut self) -> Result<()> {
        let defaults = "kubectl get limitranges -A -o jsonpath='{..defaultRequest.cpu}'";
        self.reader.run("sed s/100m/200m/ deploy/examples/tenant.yaml | kubectl apply -f -").await?;
        self.sees(defaults, "200m 100m").await?;

        self.sees_access("interns", "yes").await?;
        self.follow("Remove a group at once").await?;
        self.sees_access("interns", "no").await?;
        self.sees_access("shop-devs", "yes").await?;

        self.sees_access("vendor", "yes").await?;
        self.follow("If the class names the group").await?;
        self.sees_access("vendor", "no").await?;
        self.sees_access("on-call", "yes").await?;
        self.sees(defaults, "100m 100m").await
    }

    async fn rotate_secret(&mut self) -> Result<()> {
        self.reader
            .run(r#"kubectl patch secret metrics-token -n platform -p '{"stringData":{"user":"kept"}}'"#)
            .await?;
        self.reader.run("touch token.txt").await?;
        ensure!(self.reader.read_text(section("Rotate a Secret")?).await.is_err(), "an empty value was written");

        self.reader.run("printf second >token.txt").await?;
        self.follow("Rotate a Secret").await?;
        let copy =
            "kubectl get secret metrics-token -n shop -o go-template='{{range .data}}{{base64decode .}} {{end}}'";
        self.sees(copy, "second kept").await
    }

    async fn show_rules(&mut self) -> Result<()> {
        let explain = "nsclass explain shop --as dana --as-group shop-devs";
        let said = self.reader.run(explain).await?;
        says(&said, &["NetworkPolicy same-namespace: locked", "requests.cpu: 16 allowed", "NamespaceClass tenant"])?;
        ensure!(!said.contains("??") && !said.contains("Inputs"), "{said}");

        self.follow("Let a team see its rules").await?;
        eventually(explain, async || {
            says(&self.reader.run(explain).await?, &["is 16 in place of 4", "same-namespace"])
        })
        .await?;
        self.sees("kubectl auth can-i get nscb/canary --as dana --as-group shop-devs || true", "no").await
    }

    /// No pod runs here, so a function stands in for `kubectl logs`.
    async fn find_changes(&mut self, operator: &Operator) -> Result<()> {
        let log = operator.program().dir().join("pod.log");
        fs::write(&log, operator.log()?)?;

        let heading = "Find what changed last night";
        let commands = blocks(section(heading)?, "sh").concat();
        let printed = self.reader.run(&format!("kubectl() {{ cat '{}'; }}\n{commands}", log.display())).await?;
        self.done.push(heading);

        ensure!(!printed.contains(r#""namespace":"canary""#), "{printed}");
        says(&printed, &["REVISION", r#""change":"updated","kind":"ResourceQuota","namespace":"shop""#])
    }

    async fn offboard(&mut self) -> Result<()> {
        self.follow("Offboard a team").await?;
        self.sees_access("shop-devs", "no").await?;
        self.sees("kubectl auth can-i get nsc/tenant --as dana --as-group shop-devs || true", "no").await?;
        self.reader.run("kubectl get quota/compute networkpolicy/same-namespace -n shop").await?;

        self.follow("Delete the namespace").await?;
        self.sees("kubectl get namespace/shop nscb/shop --ignore-not-found", "").await
    }

    async fn follow(&mut self, heading: &'static str) -> Result<()> {
        self.done.push(heading);
        self.reader.read_text(section(heading)?).await.context(heading)
    }

    /// Waits until the command prints exactly this. kubectl lists the namespace `canary` before `shop`.
    async fn sees(&self, command: &str, expected: &str) -> Result<()> {
        eventually(format!("{command} prints {expected:?}"), async || {
            let printed = self.reader.run(command).await?;
            ensure!(printed.trim() == expected, "{printed}");
            Ok(())
        })
        .await
    }

    async fn sees_access(&self, group: &str, answer: &str) -> Result<()> {
        self.sees(&format!("kubectl auth can-i list pods -n shop --as dana --as-group {group} || true"), answer).await
    }
}
