//! `cargo demo -- --play`: the operator with a few namespaces and the dashboard, to try things by hand.

use anyhow::{Context, Result};
use nsclass_testkit::Program;

use super::operator;
use crate::{demo::Demo, shell::Shell, stage::Stage};

/// The names `checkout` and `team-standard` stay free for the guide.
const NAMESPACES: &str = "\
for team in payments search; do
  kubectl create namespace $team
  kubectl label namespace $team nsclass.io/name=baseline var.nsclass.io/team=$team
done
kubectl create namespace scratch
kubectl label namespace scratch nsclass.io/name=sandbox";

const TO_TRY: [&str; 5] = [
    "kubectl get nsc,nscb   # the classes, and the state of each namespace",
    "nsclass explain payments   # its objects, and who has access",
    "kubectl delete networkpolicy --all -n payments --as tess --as-group payments   # a tenant is refused",
    "kubectl get nsc baseline -o yaml | sed s/500Gi/100Gi/ | nsclass plan -f -   # what an edit would do",
    "kubectl edit nsc baseline   # both of its namespaces follow",
];

/// Returns the dashboard, which runs until it is dropped.
pub async fn open(demo: &Demo<'_>, stage: &Stage, shell: &Shell<'_>) -> Result<Program> {
    demo.screen.quietly(operator::start(demo, stage)).await?;
    demo.screen.quietly(operator::start_writer(demo, stage)).await?;
    demo.screen.quietly(demo.apply(&["baseline.yaml", "sandbox.yaml"])).await?;
    shell.run(NAMESPACES).await?;
    let wait = "kubectl wait nscb/payments nscb/search nscb/scratch --for=condition=Ready --timeout=1s";
    shell.until("the namespaces get their objects", wait).await?;
    let dashboard = Program::named("nsclass").arg("dashboard").env("KUBECONFIG", &stage.kubeconfig).start().await?;
    let address = async || dashboard.stdout()?.lines().next().map(str::to_owned).context("it has printed nothing");
    demo.screen.output(&dashboard.eventually("the dashboard has an address", address).await?);
    invite(demo, shell, &TO_TRY);
    demo.screen.say("The guide works here too: begin with docs/first-class.md. No chart is installed, so `nsclass check` fails here.");
    Ok(dashboard)
}

/// Says how to reach the cluster, and what to try there.
pub fn invite(demo: &Demo<'_>, shell: &Shell<'_>, commands: &[&str]) {
    demo.screen
        .say("The cluster runs until you press Ctrl-C. In another terminal, this line gives you kubectl and nsclass:");
    demo.screen.command(&shell.export());
    demo.screen.say("Then try:");
    for command in commands {
        demo.screen.command(command);
    }
}
