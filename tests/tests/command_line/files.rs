//! The forms of files, and classes that the API server refuses.

use anyhow::{Result, ensure};
use axum::response::{IntoResponse, Redirect};
use http::{StatusCode, Uri};
use kube::api::{Patch, PatchParams};
use nsclass_shared::licence::SigningKey;
use nsclass_testkit::{Program, World, says};
use serde_json::{Value, json};

use super::{OBJECTS, Terminal, WITH_MANIFESTS};
use crate::helpers::denier::Denier;

#[tokio::test]
async fn c83_every_command_reads_what_kubectl_reads() -> Result<()> {
    let terminal = Terminal::open("files").await?;
    let objects: Vec<Value> = serde_saphyr::from_multiple(OBJECTS)?;
    terminal.cp.apply_yaml(&objects[1].to_string()).await?;
    let list = |items: &[Value]| json!({ "apiVersion": "v1", "kind": "List", "items": items });
    let windows = format!("\u{feff}{}", OBJECTS.replace('\n', "\r\n"));
    let aliases = format!("apiVersion: v1\nkind: List\nitems: []\nx: [&a b, {}]\n---\n", "*a, ".repeat(500));
    let forms: [(&str, Vec<u8>); 8] = [
        ("list", serde_saphyr::to_string(&list(&objects))?.into()),
        ("utf-8", windows.clone().into()),
        ("utf-16le", windows.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        ("utf-16be", windows.encode_utf16().flat_map(u16::to_be_bytes).collect()),
        ("json", objects.iter().map(Value::to_string).collect::<String>().into()),
        ("many", ("kind: List\nitems: []\n---\n".repeat(1100) + OBJECTS).into()),
        ("aliases", (aliases + OBJECTS).into()),
        ("plain", OBJECTS.replace("'123e4567'", "123e4567").into()),
    ];
    let mut files = vec!["@/top/dir".to_owned(), "@/top -R".to_owned(), "@/top/dir/a.json,@/top/dir/b.yml".to_owned()];
    terminal.write("top/dir/a.json", list(&objects[..1]).to_string())?;
    terminal.write("top/dir/b.yml", list(&objects[1..]).to_string())?;
    terminal.write("top/dir/README.md", "not: [yaml")?;
    for (name, bytes) in forms {
        terminal.write(name, bytes)?;
        files.push(format!("@/{name}"));
    }
    let answer = |uri: &Uri| {
        Some(match uri.path() {
            "/latest" => Redirect::temporary("/objects").into_response(),
            "/objects" => OBJECTS.into_response(),
            _ => (StatusCode::NOT_FOUND, OBJECTS).into_response(),
        })
    };
    let server = crate::helpers::front::start(terminal.cp.admin(), answer).await?;
    files.push(format!("{server}/latest"));
    for (name, arguments, code, words) in WITH_MANIFESTS {
        let run = |file: &str| terminal.nsclass(&format!("{name} {arguments} -f {file}")).env("NO_PROXY", "127.0.0.1");
        let expected = run("@/objects.yaml").exits_with(*code).await?;
        says(&expected, &[words])?;
        // The command that grants new rights repeats the files.
        let without_files =
            |text: &str| text.lines().filter(|line| !line.contains(" -f ")).collect::<Vec<_>>().join("\n");
        for file in &files {
            let said = run(file).exits_with(*code).await?;
            ensure!(without_files(&said) == without_files(&expected), "{name} -f {file}: {said}");
        }
        says(&run("@/top/dir/README.md").exits_with(2).await?, &["README.md:1: "])?;
        says(&run(&format!("{server}/none")).exits_with(2).await?, &["/none cannot be read", "404 Not Found"])?;
        if *name == "validate" {
            continue;
        }
        let (json, yaml) = (run("@/list -o json").start().await?, run("@/list -o yaml").start().await?);
        tokio::try_join!(json.wait(nsclass_testkit::GENEROUS), yaml.wait(nsclass_testkit::GENEROUS))?;
        ensure!(
            serde_json::from_str::<Value>(&json.stdout()?)? == serde_saphyr::from_str::<Value>(&yaml.stdout()?)?,
            "{name}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn c83_a_url_needs_a_trusted_certificate_and_its_secrets_are_not_printed() -> Result<()> {
    let terminal = Terminal::open("url").await?;
    let list = json!({ "kind": "List", "items": serde_saphyr::from_multiple::<Value>(OBJECTS)? });
    let server = Denier::answering(move |_, _, _| list.clone())?;
    let url = format!("https://user:secret@127.0.0.1:{}/class?token=secret", server.port);
    let render = Program::named("nsclass").args(["render", "-f", &url]).env("NO_PROXY", "127.0.0.1");
    let said = render.clone().exits_with(2).await?;
    says(&said, &[&format!("https://127.0.0.1:{}/class cannot be read", server.port), "certificate"])?;
    ensure!(!said.contains("secret"), "{said}");
    let ca = terminal.write("ca.crt", &server.ca)?;
    says(&render.env("SSL_CERT_FILE", &ca).exits_with(0).await?, &["123e4567"])?;

    let key = SigningKey::generate()?.public().to_string();
    let verify = Program::named("nsclass").args(["licence", "verify", "-f", &url, "--public-key", &key]);
    let said = verify.env("NO_PROXY", "127.0.0.1").env("SSL_CERT_FILE", ca).exits_with(1).await?;
    ensure!(said.contains("/class") && !said.contains("secret"), "{said}");
    Ok(())
}

#[tokio::test]
async fn c80_a_class_that_the_api_server_refuses_fails_with_file_and_line() -> Result<()> {
    let terminal = Terminal::open("invalid").await?;
    let classes = World::new(terminal.cp, "invalid").classes();
    let dry_run = PatchParams::apply("test").dry_run().validation_strict();
    for (right, wrong, line) in [
        ("v1alpha1", "v1", 1),
        ("NamespaceClass", "Namespaceclass", 2),
        ("name: team", "name: My_Class", 3),
        ("name: team", "name: team, label: {}", 3),
        ("name: team", "name: team, labels: { a: b c }", 3),
        ("spec:", "spec:\n  rolout: { steps: [1] }", 5),
        ("spec:", "spec:\n  rollout:\n    step: [1]", 6),
        ("spec:", "spec:\n  rollout: { steps: [200%] }", 5),
        ("spec:", "spec:\n  drift: repair", 5),
        ("spec:", "spec:\n  values: { cpu: 1.5 }", 5),
        ("spec:", "spec:\n  includes: []", 5),
        ("spec:", "spec:\n  includes: [a, a]", 5),
        ("spec:", "spec:\n  optOutDelay: 3d", 5),
        ("kind: ConfigMap,", "", 6),
    ] {
        let text = OBJECTS.replacen(right, wrong, 1);
        let class = serde_saphyr::from_multiple::<Value>(&text)?.remove(0);
        let name = class["metadata"]["name"].as_str().unwrap_or_default();
        ensure!(classes.patch(name, &dry_run, &Patch::Apply(&class)).await.is_err(), "the API server accepts {wrong}");
        terminal.write("class.yaml", text)?;
        says(&terminal.nsclass("plan -f @/class.yaml").exits_with(2).await?, &[&format!("class.yaml:{line}: ")])?;
    }
    Ok(())
}

#[tokio::test]
async fn c84_a_plan_for_a_pull_request_says_only_what_it_knows_and_text_stays_text() -> Result<()> {
    let terminal = Terminal::open("pull").await?;
    let world = World::new(terminal.cp, "pull");
    terminal.cp.apply_yaml(&serde_saphyr::from_multiple::<Value>(OBJECTS)?[1].to_string()).await?;
    for short in ["a", "b", "c"] {
        world.namespace(short).of_class("std").annotation("note", "<h1>`[a](b)\u{1b}").create().await?;
    }
    world.namespace("suspended").of_class("std").annotation("nsclass.io/suspend", "true").create().await?;
    world.namespace("out").of_class("std").label("out", "").create().await?;
    terminal.write(
        "config",
        "scope: { namespaceSelector: { matchExpressions: [{ key: out, operator: DoesNotExist }] } }",
    )?;
    let theirs = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "settings", "namespace": world.name("a") } });
    terminal.cp.apply_yaml(&theirs.to_string()).await?;
    let class = OBJECTS.replacen("team", &world.name("std"), 1);
    terminal.write("class.yaml", &class)?;
    let plan = |more: &str| terminal.nsclass(&format!("plan -f @/class.yaml --config @/config {more}"));

    let report: Value = serde_json::from_str(&plan("--check=one -o json").exits_with(1).await?)?;
    let only = |short| json!([world.name(short)]);
    ensure!(report["check"] == json!({ "asked": only("a"), "notAsked": 2 }), "{report}");
    ensure!(report["groups"][0]["problems"] == json!([]) && report["groups"][1]["namespaces"] == only("a"), "{report}");
    ensure!(report["suspended"] == only("suspended") && report["outOfScope"] == only("out"), "{report}");
    let sampled = plan("--check=one --fail-on removals").exits_with(0).await?;
    says(&sampled, &["Passed, if one namespace stands for its group", "gave no dry run to 2 namespaces"])?;
    says(
        &plan("--check --fail-on blocked,removals").exits_with(3).await?,
        &["Asked the API server about 3 namespaces", "Suspended"],
    )?;

    terminal.write("class.yaml", class.replace("Zoë", "'{{ .Namespace.Annotations.note | int }}'"))?;
    let said = plan("-o markdown --color always").exits_with(1).await?;
    let lines: Vec<&str> = said.lines().filter(|line| line.contains("<h1>")).collect();
    ensure!(matches!(lines[..], [line] if line.starts_with("- blocked: `` ") && line.ends_with(" ``")), "{said}");
    ensure!(!said.contains('\u{1b}'), "{said}");
    Ok(())
}

#[tokio::test]
async fn c121_a_plan_tells_a_good_new_namespace_from_a_bad_one_and_explain_lists_inputs() -> Result<()> {
    let terminal = Terminal::open("inputs").await?;
    let world = World::new(terminal.cp, "inputs");
    let class = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": world.name("std") },
        "spec": {
            "inputs": { "cpu": { "default": 8, "description": "Cores of the team" } },
            "namespaceMetadata": { "labels": { "level": "high" } },
            "resources": [{
                "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" },
                "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}" } },
            }],
        },
    });
    for (cpu, code, words) in [("2", 0, "does not exist yet"), ("lots", 3, "the label var.nsclass.io/cpu")] {
        let labels = json!({ "nsclass.io/name": world.name("std"), "var.nsclass.io/cpu": cpu });
        let namespace = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": world.name("new"), "labels": labels } });
        terminal.write("new.json", format!("{class}{namespace}"))?;
        says(&terminal.nsclass("plan -f @/new.json --check --fail-on blocked").exits_with(code).await?, &[words])?;
    }

    terminal.cp.apply_yaml(&class.to_string()).await?;
    let namespace = world.namespace("a").of_class("std").annotation("var.nsclass.io/cpus", "2");
    namespace.annotation("var.nsclass.io/size", "large").create().await?;
    let explain = |more: &str| terminal.nsclass(&format!("explain {}{more}", world.name("a")));
    let words = ["ok cpu: \"8\" (default)", "Cores of the team", "did you mean var.nsclass.io/cpu?"];
    let said = explain("").exits_with(1).await?;
    says(&said, &words)?;
    says(&said, &["does not read the key var.nsclass.io/size"])?;
    let data: Value = serde_json::from_str(&explain(" -o json").exits_with(1).await?)?;
    ensure!(data["inputs"][0]["value"] == "8" && data["inputs"][0]["source"] == "default", "{data}");
    Ok(())
}
