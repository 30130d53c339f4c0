//! `nsclass render`: renders a class for a namespace without a cluster, with the same code as the operator.

mod input;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Result;
use clap::Args as ClapArgs;
use kube::api::{ApiResource, DynamicObject};
use nsclass_manifests::kinds::{KindTable, Kinds, Scope as Place};
use nsclass_shared::api::v1alpha1::NamespaceClass;
use nsclass_shared::class::ReadClass;
use nsclass_shared::class::finding::{Finding, Reason};
use nsclass_shared::class::render::Rendered;
use nsclass_shared::class::schema::{Schemas, add_mistakes, as_warnings};
use nsclass_shared::config::{Config, Settings};
use nsclass_shared::identity::Gvk;
use nsclass_shared::kinds::Scope;
use nsclass_shared::names::NAMESPACE_NAME_LABEL;
use nsclass_shared::plan::Exceptions;
use nsclass_shared::wanted::{Catalog, ClassSnapshot, Lookups, Target, Version};
use serde_json::json;

use crate::escape::comment;
use crate::output::{Output, Style};
use input::Input;

/// The UID for a namespace that has none in its file.
const NO_UID: &str = "00000000-0000-0000-0000-000000000000";

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass render -f class.yaml -n namespace.yaml
  nsclass render -f class.yaml -n namespace.yaml --config nsclass.yaml | kubectl diff -f -
  kubectl get namespace payments -o yaml | nsclass render -f class.yaml -n -
  cat class.yaml namespace.yaml | nsclass render -f -

The objects are printed to standard output, without the labels and annotations that the operator
adds. Errors and warnings are printed to standard error, all of them at once.

Exit code 0: rendered; 1: the class is not valid for this namespace; 2: a file could not be read.")]
pub(crate) struct Render {
    /// Files, directories or URLs with the class and those that it includes, which can contain other objects too; - for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
    class: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// A file with the namespace; - for standard input. By default, the namespace is in the same file as the class
    #[arg(short, long, value_name = "FILE")]
    namespace: Option<PathBuf>,
    /// A file with the operator's configuration, for its policy and guarded keys; by default, the default settings
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE")]
    api_resources: Option<PathBuf>,
}

/// Renders the class, or prints why that is not possible.
pub(crate) fn run(command: &Render, out: &mut Output) -> Result<ExitCode> {
    let settings = settings(command)?;
    let kinds = crate::input::kinds(command.api_resources.as_deref())?;
    let Input { class_name, classes, mut namespace } =
        input::read(&command.class, command.namespace.as_slice(), command.recursion)?;
    // The API server adds this label.
    namespace.labels.insert(NAMESPACE_NAME_LABEL.to_owned(), namespace.name.clone());
    if settings.is_reserved(&namespace.name) {
        let text = format!(
            "namespace {} is reserved: the operator manages it only if scope.allowReserved contains it",
            namespace.name
        );
        out.complain(Style::Warning, "warning", &text);
    }
    let scope = |gvk: &Gvk| scope(&kinds, gvk);
    let resource = ApiResource::erase::<NamespaceClass>(&());
    let object = |name: &String| DynamicObject::new(name, &resource).data(json!({ "spec": classes[name] }));
    let catalog = ClassSnapshot::new(classes.keys().map(object), &settings, &scope, "is not in the file");
    let composed = catalog.composed(&object(&class_name), &settings.guarded).compiled;
    let own = ReadClass::of_value(&class_name, classes[&class_name].clone()).map_err(|error| error.to_string());
    let class = match own.and_then(|own| Ok(ReadClass { compiled: Arc::unwrap_or_clone(composed?), ..own })) {
        Ok(class) => class,
        Err(error) => {
            out.complain(Style::Bad, "error", &error);
            return Ok(ExitCode::from(1));
        }
    };
    let mut findings = class.validate(&settings.policy, &scope, &settings.guarded);
    let uid = namespace.uid.as_deref().unwrap_or(NO_UID);
    let target = Target { name: &namespace.name, uid, labels: &namespace.labels, binding: None };
    let lookups = Lookups {
        kinds: &scope,
        sources: &BTreeMap::new(),
        annotations: &namespace.annotations,
        definition_is_going: false,
    };
    let Ok(version) = Version::of::<Infallible>(&catalog, &|_, _| Ok(None), &settings, &class_name, target);
    let mut rendered = version.rendered(target, &lookups, &settings);
    for object in
        take_exceptions(&mut rendered, &namespace.name, &Exceptions::of(&namespace.labels, &namespace.annotations))
    {
        out.complain(Style::Quiet, "note", &format!("{object} is an exception in this namespace"));
    }
    add_missing(&mut findings, &rendered, &settings);
    let (metadata, failed_keys) = class.compiled.render_metadata(&target.variables(&lookups, &class_name));
    findings.extend(failed_keys.into_iter().map(|(_, finding)| finding));
    add_mistakes(&mut findings, mistakes(&class, &kinds));
    for finding in &findings {
        say(out, finding, kinds.is_ready());
    }
    if findings.iter().any(Finding::is_error) {
        if command.config.is_none() && class.compiled.items().iter().any(|item| item.target().is_some()) {
            out.complain(
                Style::Quiet,
                "note",
                "this command reads no cluster; give it policy.permit with --config FILE",
            );
        }
        return Ok(ExitCode::from(1));
    }
    for finding in rendered.left_out.iter().flat_map(|grant| &grant.findings) {
        out.complain(Style::Bad, "error", &format!("left out of the object: {finding} ({})", finding.reason));
    }
    let own = (!metadata.is_empty()).then(|| metadata.manifest(&namespace.name));
    out.objects(&own.iter().cloned().chain(rendered.objects.iter().map(|it| json!(it.manifest))).collect::<Vec<_>>())?;
    if let Some(own) = &own {
        out.line("---\n# labels and annotations of the namespace itself")?;
        out.line(nsclass_manifests::edit::new_file(own).trim_end())?;
    }
    for object in &rendered.objects {
        out.line("---")?;
        out.line(comment(&object.item.label))?;
        out.line(nsclass_manifests::edit::new_file(&object.manifest).trim_end())?;
    }
    Ok(ExitCode::from(u8::from(!rendered.left_out.is_empty())))
}

/// Removes the objects that the class does not manage in the namespace, and returns their names.
fn take_exceptions(rendered: &mut Rendered, namespace: &str, exceptions: &Exceptions) -> BTreeSet<String> {
    let mut taken = BTreeSet::new();
    let mut stays = |gvk: &Gvk, name: &str| {
        let is_excepted = exceptions.covers(&gvk.group_kind(), name);
        taken.extend(is_excepted.then(|| format!("{} {name}", gvk.kind)));
        !is_excepted
    };
    rendered.objects.retain(|object| {
        object.manifest["metadata"].get("namespace").is_some_and(|it| it != namespace)
            || stays(&object.gvk, &object.name)
    });
    for items in [&mut rendered.withheld, &mut rendered.left_out] {
        items.retain(|item| item.name.as_ref().is_none_or(|name| stays(&item.gvk, name)));
    }
    taken
}

/// Adds the errors that only occur with the values of this namespace. Errors of the class itself are found again, but
/// added only once.
fn add_missing(findings: &mut Vec<Finding>, rendered: &Rendered, settings: &Settings) {
    let withheld = rendered.withheld.iter().flat_map(|withheld| withheld.findings.iter().cloned());
    for finding in withheld.chain(rendered.faults.iter().cloned()).chain(rendered.denials(&settings.policy)) {
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }
}

/// Only warnings, because the cluster can be newer than the types of this program.
fn mistakes(class: &ReadClass<'_>, kinds: &KindTable) -> Vec<Finding> {
    let schemas = Schemas::compiled_in();
    let mistakes = class.compiled.items().iter().flat_map(|item| schemas.check(item, scope(kinds, item.gvk())));
    let qualified = |mistake: Finding| Finding {
        remedy: format!("{}, unless your Kubernetes is newer than 1.33 and accepts it", mistake.remedy),
        ..mistake
    };
    as_warnings(mistakes.map(qualified).collect())
}

fn say(out: &Output, finding: &Finding, knows_all: bool) {
    let (style, word) = if finding.is_error() { (Style::Bad, "error") } else { (Style::Warning, "warning") };
    let text = if finding.reason == Reason::KindNotFound && !knows_all {
        format!(
            "{} ({}): this kind is not built into Kubernetes, so it is unknown whether it is namespaced; pass --api-resources",
            finding.path,
            finding.item.as_ref().map_or("", |item| &item.label)
        )
    } else {
        finding.to_string()
    };
    out.complain(style, word, &format!("{text} ({})", finding.reason));
}

fn settings(command: &Render) -> Result<Settings> {
    match &command.config {
        None => Ok(Config::default().settings()?),
        Some(path) => crate::input::settings(path),
    }
}

/// Whether a kind is namespaced, according to a table.
pub(crate) fn scope(kinds: &KindTable, gvk: &Gvk) -> Scope {
    match kinds.find(&gvk.group, &gvk.kind).map(|kind| kind.scope) {
        Some(Place::Namespaced) => Scope::Namespaced,
        Some(Place::Cluster) => Scope::ClusterScoped,
        None => Scope::NotServed,
    }
}

/// The fields of a namespace that a class can use.
#[derive(Debug)]
struct Namespace {
    name: String,
    uid: Option<String>,
    labels: BTreeMap<String, String>,
    annotations: BTreeMap<String, String>,
}
