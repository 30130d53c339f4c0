//! `nsclass rbac-check`, with and without a cluster, before and after the role that it prints is applied (class.md C49).

use std::{fs, path::Path};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, Program, World, eventually,
    helm::{Helm, RELEASE},
    says,
};
use serde_json::json;

use crate::installation::chart::{installed::helm, stage::Rendered};

/// Exit code and output of `nsclass rbac-check`.
async fn rbac_check(kubeconfig: &Path, arguments: &[&str]) -> Result<(i32, String)> {
    let program =
        Program::named("nsclass").arg("rbac-check").args(arguments).env("KUBECONFIG", kubeconfig).start().await?;
    let status = program.wait(GENEROUS).await?;
    let code = status.code().context("killed")?;
    ensure!(code != 2, "{}", program.stderr()?);

    // The roles go into a pipe, so each wide right in them must have a warning on standard error.
    let (roles, stderr) = (program.stdout()?, program.stderr()?);
    ensure!(
        usize::from(roles.contains("- escalate")) == stderr.matches("can become cluster admin").count(),
        "{stderr}"
    );
    ensure!(
        usize::from(roles.contains("- edit\n")) == stderr.matches("give the role edit to anybody").count(),
        "{stderr}"
    );
    ensure!(roles.contains("- secrets") == stderr.contains("can read every Secret in all namespaces"), "{stderr}");
    Ok((code, program.stdout()?))
}

const CLASS: &str = "
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: about } }
  - { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: deny }, spec: { podSelector: {} } }
  - { apiVersion: v1, kind: Secret, metadata: { name: regcred, annotations: { nsclass.io/from: default/registry } } }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: team }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
";

#[tokio::test]
async fn c49_the_printed_role_grants_the_missing_permissions() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let admin = cp.kubeconfig("admin", &Identity::Admin)?;
    let kinds = "rbac.kinds=[{\"apiGroups\":[\"\"],\"resources\":[\"configmaps\"]}]";
    helm(&Helm::find()?.on(&admin), &["install"], RELEASE, &[kinds])?;
    let dir = tempfile::tempdir()?;
    let file = dir.path().join("class.yaml");
    fs::write(&file, CLASS)?;
    let file = file.to_str().context("a path")?;

    // The first call may have to build the program.
    rbac_check(&admin, &["-f", file]).await?;
    let said = eventually("the permissions of the chart take effect", async || {
        let (code, said) = rbac_check(&admin, &["-f", file]).await?;
        ensure!(code == 1 && !said.contains("delete configmaps"), "{code}: {said}");
        Ok(said)
    });
    let said = said.await?;
    let comments: Vec<&str> = said.lines().filter(|line| line.starts_with('#')).collect();
    insta::assert_snapshot!(comments.join("\n"), @r"
    # class team: the controller cannot bind clusterroles.rbac.authorization.k8s.io/edit, which is needed for rbac.authorization.k8s.io/v1/RoleBinding team
    # class team: the controller cannot get, list, watch, create, patch, delete networkpolicies.networking.k8s.io, which is needed for networking.k8s.io/v1/NetworkPolicy deny
    # class team: the controller cannot get, list, watch, create, patch, delete rolebindings.rbac.authorization.k8s.io, which is needed for rbac.authorization.k8s.io/v1/RoleBinding team
    # class team: the controller cannot get, list, watch, create, patch, delete secrets, which is needed for v1/Secret regcred
    # class team: the controller cannot get, list, watch secrets/registry in namespace default, which is needed for v1/Secret regcred
    ");
    cp.apply_yaml(&said).await?;
    eventually("no permission is missing", async || {
        let (code, again) = rbac_check(&admin, &["-f", file]).await?;
        ensure!(code == 0 && again.starts_with("# class team: no permissions are missing\n---\n"), "{code}: {again}");
        ensure!(again.split_once("---").map(|it| it.1) == said.split_once("---").map(|it| it.1), "{again}");
        Ok(())
    })
    .await?;

    the_next_version_keeps_the_rights_of_the_first(&cp, &admin, file).await?;
    a_kind_that_is_not_served_is_named(&cp, &admin, dir.path()).await?;
    another_account_is_checked_and_a_mistyped_one_is_refused(&admin, file).await?;
    the_plan_knows_which_roles_the_controller_may_bind(&cp, &admin, file).await?;
    the_plan_asks_the_same(&cp, &admin, file).await?;
    recorded_objects_of_a_deleted_class_need_rights(&cp, &admin).await
}

/// [`CLASS`] up to the first line of its spec.
fn head_of_class() -> Result<&'static str> {
    Ok(CLASS.split_once("  resources:").context("no items")?.0)
}

/// The next version has other items and a selector. The objects of the version in `file` must still be deleted.
async fn the_next_version_keeps_the_rights_of_the_first(cp: &ControlPlane, admin: &Path, file: &str) -> Result<()> {
    let next = Path::new(file).with_file_name("next.yaml");
    let head = head_of_class()?;
    fs::write(
        &next,
        format!(
            "{head}  namespaceSelector: {{}}\n  resources: [{{ apiVersion: v1, kind: Service, metadata: {{ name: a }} }}]"
        ),
    )?;
    let next = next.to_str().context("a path")?;
    let (code, more) = rbac_check(admin, &["-f", next]).await?;
    ensure!(
        code == 1 && more.contains("cannot use namespaceclasses.nsclass.io/team, which is needed for spec.name"),
        "{more}"
    );
    cp.apply_yaml(&more).await?;
    eventually("both versions have their permissions", async || {
        for version in [next, file] {
            let (code, said) = rbac_check(admin, &["-f", version]).await?;
            ensure!(code == 0, "{said}");
        }
        Ok(())
    })
    .await
}

async fn a_kind_that_is_not_served_is_named(cp: &ControlPlane, admin: &Path, dir: &Path) -> Result<()> {
    // Without a file, the classes of the cluster are checked.
    let world = World::new(cp, "c49");
    let widget = json!({ "apiVersion": "example.com/v1", "kind": "Widget", "metadata": { "name": "w" } });
    world.class("odd", json!({ "resources": [widget] })).await?;
    let (code, said) = rbac_check(admin, &[]).await?;
    ensure!(code == 1 && said.contains("the kind example.com/Widget is unknown"), "{code}: {said}");

    let above = dir.join("above.yaml");
    let head = head_of_class()?;
    fs::write(&above, format!("{head}  includes: [{}]", world.name("odd")))?;
    let (code, said) = rbac_check(admin, &["-f", above.to_str().context("a path")?]).await?;
    ensure!(code == 1 && said.contains("the kind example.com/Widget is unknown"), "an included class counts: {said}");
    Ok(())
}

async fn another_account_is_checked_and_a_mistyped_one_is_refused(admin: &Path, file: &str) -> Result<()> {
    let (code, said) = rbac_check(admin, &["-f", file, "--service-account", "default/default"]).await?;
    ensure!(code == 1 && said.contains("delete configmaps"), "{code}: {said}");

    // A mistyped account must not take the controller's place in the binding for the source of the copy.
    let mistyped = ["rbac-check", "-f", file, "--service-account", "nsclass-sytem/nsclass-controller"];
    let program = Program::named("nsclass").args(mistyped).env("KUBECONFIG", admin).start().await?;
    let (code, said) = (program.wait(GENEROUS).await?.code(), program.stderr()?);
    ensure!(code == Some(2) && said.contains("is for nsclass-system/nsclass-controller"), "{code:?}: {said}");
    ensure!(program.stdout()?.is_empty());
    Ok(())
}

async fn the_plan_knows_which_roles_the_controller_may_bind(cp: &ControlPlane, admin: &Path, file: &str) -> Result<()> {
    struct Case {
        name: &'static str,
        role: &'static str,
        is_blocked: bool,
    }
    fs::write(file, CLASS.replace("name: edit", "name: admn"))?;
    let program = Program::named("nsclass").args(["rbac-check", "-f", file]).env("KUBECONFIG", admin).start().await?;
    program.wait(GENEROUS).await?;
    says(&program.stderr()?, &["ClusterRole \"admn\" does not exist"])?;

    let namespace = "{ apiVersion: v1, kind: Namespace, metadata: { name: pay, labels: { nsclass.io/name: team } } }";
    cp.apply_yaml(namespace).await?;
    for Case { name, role, is_blocked } in [
        Case { name: "the printed role lets the controller bind edit", role: "edit", is_blocked: false },
        Case { name: "a role that the controller may not bind blocks the plan", role: "view", is_blocked: true },
    ] {
        fs::write(file, CLASS.replace("name: edit", &format!("name: {role}")))?;
        let plan =
            Program::named("nsclass").args(["plan", "--check", "-f", file]).env("KUBECONFIG", admin).start().await?;
        ensure!(plan.wait(GENEROUS).await?.code() == Some(1), "{}", plan.stderr()?);
        ensure!(plan.stdout()?.contains("the controller may not bind") == is_blocked, "{name}: {}", plan.stdout()?);
    }
    Ok(())
}

async fn recorded_objects_of_a_deleted_class_need_rights(cp: &ControlPlane, admin: &Path) -> Result<()> {
    let binding = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClassBinding", "metadata": { "name": "pay" },
        "spec": { "namespaceName": "pay", "className": "pruned", "instance": "default" },
        "status": { "inventory": [{ "version": "v1", "kind": "PodTemplate", "namespace": "pay", "name": "a" }] },
    });
    cp.apply_yaml(&binding.to_string()).await?;
    let words = [
        "class pruned: the controller cannot get, list, watch, patch, delete podtemplates",
        "nsclass-default-class-pruned",
    ];
    says(&rbac_check(admin, &[]).await?.1, &words)
}

#[tokio::test]
async fn c49_without_a_cluster_the_charts_roles_are_checked() -> Result<()> {
    let dir = tempfile::tempdir()?;
    let write = |name: &str, text: &str| -> Result<String> {
        let path = dir.path().join(name);
        fs::write(&path, text)?;
        Ok(path.to_str().context("a path")?.to_owned())
    };
    let roles = |values: &[&str]| -> Result<String> {
        let rendered = Rendered::with(values)?;
        Ok(rendered.kind("ClusterRole").iter().map(ToString::to_string).collect::<Vec<_>>().join("\n---\n"))
    };
    let (class, nowhere) = (write("class.yaml", CLASS)?, dir.path().join("no-kubeconfig"));
    let few = write("few.yaml", &roles(&[])?)?;
    let (code, said) = rbac_check(&nowhere, &["-f", &class, "--roles", &few]).await?;
    ensure!(code == 1 && said.contains("cannot get, list, watch, create, patch, delete configmaps"), "{code}: {said}");
    // What it prints is enough.
    ensure!(rbac_check(&nowhere, &["-f", &class, "--roles", &few, "--for-apply"]).await?.0 == 0);
    let all = write("all.yaml", &said)?;
    let (code, said) = rbac_check(&nowhere, &["-f", &class, "--roles", &all]).await?;
    ensure!(code == 0, "{code}: {said}");
    Ok(())
}

async fn the_plan_asks_the_same(cp: &ControlPlane, admin: &Path, file: &str) -> Result<()> {
    let class = "{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceClass, metadata: { name: budget }, spec: { resources: [\
        { apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: one }, spec: { minAvailable: 1 } }, \
        { apiVersion: v1, kind: Secret, metadata: { name: copy, annotations: { nsclass.io/from: pay/source } } }] } }";
    let plan = |user: &Path| {
        Program::named("nsclass").args(["plan", "--check", "--fail-on=blocked", "-f", file]).env("KUBECONFIG", user)
    };
    fs::write(file, format!("---\n{class}"))?;
    let remedy = format!("nsclass rbac-check -f {file} | kubectl apply -f -");
    says(&plan(admin).exits_with(3).await?, &["the controller cannot", "poddisruptionbudgets.policy", &remedy])?;

    // The rights are new, so the plan also asks without dry runs.
    let plain_plan =
        |user: &Path| Program::named("nsclass").args(["plan", "--fail-on=blocked", "-f", file]).env("KUBECONFIG", user);
    says(&plain_plan(admin).exits_with(3).await?, &["Failed (blocked)", "poddisruptionbudgets.policy", &remedy])?;

    let rbac = "apiVersion: rbac.authorization.k8s.io/v1\nmetadata: { name: planner }\nkind: ClusterRole";
    cp.apply_yaml(&format!(
        "{rbac}\nrules: [{{ apiGroups: ['*'], resources: ['*'], verbs: [list] }}]\n---\n\
         {rbac}Binding\nroleRef: {{ kind: ClusterRole, name: planner }}\nsubjects: [{{ kind: User, name: planner }}]"
    ))
    .await?;
    let planner = cp.kubeconfig("planner", &Identity::user("planner", &[]))?;
    eventually("a user who may not ask gets a note", async || {
        says(&plan(&planner).exits_with(0).await?, &["the controller's rights are not checked"])
    })
    .await?;
    says(
        &plain_plan(&planner).exits_with(0).await?,
        &["Passed, if the controller has the new rights: blocked", &remedy],
    )?;

    let (_, roles) = rbac_check(admin, &["-f", file]).await?;
    fs::write(file, format!("---\n{class}\n{roles}"))?;
    plan(admin).exits_with(0).await?;
    says(&plain_plan(admin).exits_with(0).await?, &["Passed: blocked"])?;

    fs::write(file, format!("---\n{}\n{roles}", class.replace("policy/v1", "policy.example.com/v1")))?;
    says(
        &plan(admin).exits_with(0).await?,
        &["PodDisruptionBudget", "is unknown, so the rights for it are not checked"],
    )
}
