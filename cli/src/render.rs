//! `nsclass render`: renders classes for namespaces without a cluster, with the same code as the operator.

mod input;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Result;
use clap::Args as ClapArgs;
use kube::ResourceExt;
use kube::api::{ApiResource, DynamicObject};
use nsclass_manifests::kinds::{KindTable, Kinds, Scope as Place};
use nsclass_shared::api::v1alpha1::NamespaceClass;
use nsclass_shared::class::ReadClass;
use nsclass_shared::class::finding::{Finding, Reason};
use nsclass_shared::class::inputs::BadValue;
use nsclass_shared::class::render::Rendered;
use nsclass_shared::class::schema::{add_mistakes, as_warnings, nearest};
use nsclass_shared::class::selection::{Choice, Selecting};
use nsclass_shared::config::{Config, Settings};
use nsclass_shared::identity::Gvk;
use nsclass_shared::kinds::Scope;
use nsclass_shared::plan::Exceptions;
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::wanted::{Catalog, ClassSnapshot, Lookups, Target, Version, class_label, class_of, selecting};
use serde_json::{Value, json};

use crate::escape::comment;
use crate::input::{Document, schema};
use crate::output::{Output, Style, has_warned};
use crate::preview::keys::{ReadKeys, SCHEMAS, mistyped_class_label};
use input::Input;

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass render -f class.yaml -n namespace.yaml
  nsclass render -f class.yaml -n namespace.yaml --config nsclass.yaml | kubectl diff -f -
  kubectl get namespace payments -o yaml | nsclass render -f class.yaml -n -
  cat class.yaml namespace.yaml | nsclass render -f -
  nsclass render -f classes/ -n namespaces/ --strict > /dev/null   # a check for pull requests

Each namespace gets the class of its label, or the one that selects it. One class is rendered
for one namespace also without that.

The objects are printed to standard output, without the labels and annotations that the operator
adds. Errors and warnings are printed to standard error, all of them at once.

Exit code 0: rendered; 1: a class is not valid for a namespace, or --strict found a warning;
2: a file could not be read.")]
pub(crate) struct Render {
    /// Files, directories or URLs with the classes and those that they include, which can contain other objects too; - for standard input
    #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
    class: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// Files, directories or URLs with the namespaces; - for standard input. By default, they are in the same files as the classes
    #[arg(short, long, value_name = "FILE")]
    namespace: Vec<PathBuf>,
    /// Fail on warnings too. If the files have no namespace, only check the classes
    #[arg(long)]
    strict: bool,
    /// A file with the operator's configuration, for its policy and guarded keys; by default, the default settings
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE")]
    api_resources: Option<PathBuf>,
}

/// Renders the classes, or prints why that is not possible.
pub(crate) fn run(command: &Render, out: &mut Output) -> Result<ExitCode> {
    let settings = settings(command)?;
    let kinds = crate::input::kinds(command.api_resources.as_deref())?;
    let input = Input::read(command)?;
    let resource = ApiResource::erase::<NamespaceClass>(&());
    let classes = input
        .classes
        .iter()
        .map(|(name, class)| DynamicObject::new(name, &resource).data(json!({ "spec": class.value["spec"] })));
    let catalog = ClassSnapshot::new(classes, &settings, &|gvk: &Gvk| scope(&kinds, gvk), "is not in the file");
    let mut run = Run {
        command,
        settings: &settings,
        kinds: &kinds,
        catalog: &catalog,
        keys: ReadKeys::of(&catalog),
        only_class: input.only_class(),
        out,
        objects: Vec::new(),
        has_errors: false,
        is_incomplete: false,
    };
    let checked: BTreeMap<_, _> =
        input.classes.iter().map(|(name, document)| (name.as_str(), run.check(name, document))).collect();
    let selecting: Vec<_> = catalog.all().iter().filter_map(|class| selecting(&catalog, &settings, class)).collect();
    for namespace in &input.namespaces {
        let Some(name) = run.choose_class(namespace, &selecting) else { continue };
        match checked.get(name) {
            Some(Some(class)) => run.render(class, namespace),
            Some(None) => {}
            None => {
                let hint = nearest(name, checked.keys().copied())
                    .map_or("add it with -f".to_owned(), |meant| format!("did you mean {meant}?"));
                run.error(&format!(
                    "Namespace {}: NamespaceClass {name} is not in the files; {hint}",
                    namespace.name_any()
                ));
            }
        }
    }
    let Run { objects, has_errors, is_incomplete, .. } = run;
    if has_errors {
        let mut items = checked.values().flatten().flat_map(|checked| checked.class.compiled.items());
        if command.config.is_none() && items.any(|item| item.target().is_some()) {
            out.complain(
                Style::Quiet,
                "note",
                "this command reads no cluster; give it policy.permit with --config FILE",
            );
        }
        return Ok(ExitCode::from(1));
    }
    if command.strict && has_warned() {
        out.complain(Style::Bad, "error", "there are warnings (--strict)");
        return Ok(ExitCode::from(1));
    }
    let (titles, manifests): (Vec<_>, Vec<_>) = objects.into_iter().unzip();
    out.objects(&manifests)?;
    for (title, manifest) in titles.iter().zip(&manifests) {
        out.line(format!("---\n{}\n{}", comment(title), nsclass_manifests::edit::new_file(manifest).trim_end()))?;
    }
    Ok(ExitCode::from(u8::from(is_incomplete)))
}

/// Prints errors and warnings as it finds them, and collects the objects.
struct Run<'a> {
    command: &'a Render,
    settings: &'a Settings,
    kinds: &'a KindTable,
    catalog: &'a ClassSnapshot,
    keys: ReadKeys,
    only_class: Option<&'a str>,
    out: &'a Output,
    /// Each with the comment above it.
    objects: Vec<(String, Value)>,
    has_errors: bool,
    /// Whether an element of a list is left out of an object.
    is_incomplete: bool,
}

/// A class with those that it includes, and the findings that were printed for it.
struct CheckedClass {
    class: ReadClass<'static>,
    findings: Vec<Finding>,
}

impl<'a> Run<'a> {
    /// Prints what is wrong with a class in every namespace. `None` if it is not to be rendered.
    fn check(&mut self, name: &str, document: &Document) -> Option<CheckedClass> {
        let checked = self.only_class.is_none_or(|only| only == name).then(|| self.validate(name, document)).flatten();
        let is_said = |error: &str| {
            checked
                .iter()
                .flat_map(|class| &class.findings)
                .any(|finding| error.split(':').next() == Some(&finding.path))
        };
        // A class can be rendered with nothing but its name and its spec.
        let counts = |error: &&String| (self.command.strict || error.starts_with("spec.")) && !is_said(error);
        schema::errors(&document.value)
            .iter()
            .filter(counts)
            .for_each(|error| self.warn(&document.locate(name, error)));
        checked
    }

    fn validate(&mut self, name: &str, document: &Document) -> Option<CheckedClass> {
        let Self { settings, kinds, catalog, .. } = *self;
        let prefix = self.prefix("NamespaceClass", name);
        let composed = catalog.composed(&*catalog.get(name)?, &settings.guarded).compiled;
        let own = ReadClass::of_value(name, document.value["spec"].clone()).map_err(|error| error.to_string());
        let class = own.and_then(|own| Ok(ReadClass { compiled: Arc::unwrap_or_clone(composed?), ..own }));
        let class = class.inspect_err(|error| self.error(&format!("{prefix}{error}"))).ok()?;
        let mut findings = class.validate(&settings.policy, &|gvk: &Gvk| scope(kinds, gvk), &settings.guarded);
        add_mistakes(&mut findings, mistakes(&class, kinds));
        self.say(&prefix, &findings);
        Some(CheckedClass { class, findings })
    }

    fn choose_class(&self, namespace: &'a WatchedNamespace, selecting: &'a [Selecting]) -> Option<&'a str> {
        let name = namespace.name_any();
        let scope = self.settings.scope.judge(&name, namespace.labels());
        let class = match class_label(self.catalog, self.settings, namespace, scope, selecting) {
            Choice::Set(class) => Some(class),
            Choice::Keep => class_of(namespace),
            Choice::Remove => None,
        };
        let typo = mistyped_class_label(namespace);
        // A strict check must find a wrong label on a single namespace too.
        let label_counts =
            self.command.strict && (class.is_some_and(|class| self.catalog.get(class).is_none()) || typo.is_some());
        if self.only_class.is_some() && !label_counts {
            return self.only_class;
        }
        if let Some(typo) = typo {
            self.warn(&format!("Namespace {name}: {typo}"));
        } else if class.is_none() {
            self.out.complain(Style::Quiet, "note", &format!("Namespace {name} has no class"));
        }
        class
    }

    fn render(&mut self, CheckedClass { class, findings: said }: &CheckedClass, namespace: &WatchedNamespace) {
        let Self { settings, kinds, catalog, .. } = *self;
        let (class, target) = (&class.compiled, Target::of(namespace, None));
        let (name, prefix) = (target.name, self.prefix("Namespace", target.name));
        if settings.is_reserved(name) {
            self.warn(&format!(
                "namespace {name} is reserved: the operator manages it only if scope.allowReserved contains it"
            ));
        }
        for slip in self.keys.slips(class.name(), namespace, &settings.guarded) {
            self.warn(&format!("{prefix}{slip}"));
        }
        let lookups = Lookups {
            kinds: &|gvk: &Gvk| scope(kinds, gvk),
            sources: &BTreeMap::new(),
            annotations: namespace.annotations(),
            definition_is_going: false,
        };
        let Ok(version) = Version::of::<Infallible>(catalog, &|_, _| Ok(None), settings, class.name(), target);
        let mut rendered = version.rendered(target, &lookups, settings);
        for object in take_exceptions(&mut rendered, name, &Exceptions::of(target.labels, lookups.annotations)) {
            self.out.complain(Style::Quiet, "note", &format!("{prefix}{object} is an exception in this namespace"));
        }
        let variables = target.variables(&lookups, class.name());
        let mut findings: Vec<_> = class.bad_values(&variables).iter().map(BadValue::finding).collect();
        add_missing(&mut findings, &rendered, settings);
        let (metadata, failed_keys) = class.render_metadata(&variables);
        findings.extend(failed_keys.into_iter().map(|(_, finding)| finding));
        findings.extend(class.check_security_levels(&variables));
        if !metadata.is_empty() {
            self.objects
                .push((format!("{prefix}labels and annotations of the namespace itself"), metadata.manifest(name)));
        }
        for object in rendered.objects {
            let item = class.items().iter().find(|item| *item.item_ref() == object.item);
            findings
                .extend(item.into_iter().flat_map(|item| SCHEMAS.check_rendered(item, &object.manifest, &variables)));
            self.objects.push((format!("{prefix}{}", object.item.label), object.manifest));
        }
        findings.retain(|finding| !said.contains(finding));
        findings.dedup();
        self.say(&prefix, &findings);
        for finding in rendered.left_out.iter().flat_map(|grant| &grant.findings) {
            self.is_incomplete = true;
            self.out.complain(
                Style::Bad,
                "error",
                &format!("{prefix}left out of the object: {finding} ({})", finding.reason),
            );
        }
    }

    /// What a message begins with, if it could be about several objects.
    fn prefix(&self, kind: &str, name: &str) -> String {
        if self.only_class.is_some() { String::new() } else { format!("{kind} {name}: ") }
    }

    fn say(&mut self, prefix: &str, findings: &[Finding]) {
        for finding in findings {
            let text = format!("{prefix}{} ({})", describe(finding, self.kinds.is_ready()), finding.reason);
            if finding.is_error() {
                self.error(&text);
            } else {
                self.warn(&text);
            }
        }
    }

    fn warn(&self, text: &str) {
        self.out.complain(Style::Warning, "warning", text);
    }

    fn error(&mut self, text: &str) {
        self.has_errors = true;
        self.out.complain(Style::Bad, "error", text);
    }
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

/// Adds the errors of a rendering, each only once.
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
    let mistakes = class.compiled.items().iter().flat_map(|item| SCHEMAS.check(item, scope(kinds, item.gvk())));
    let qualified = |mistake: Finding| Finding {
        remedy: format!("{}, unless your Kubernetes is newer than 1.33 and accepts it", mistake.remedy),
        ..mistake
    };
    as_warnings(mistakes.map(qualified).collect())
}

fn describe(finding: &Finding, knows_all: bool) -> String {
    if finding.reason == Reason::KindNotFound && !knows_all {
        format!(
            "{} ({}): this kind is not built into Kubernetes, so it is unknown whether it is namespaced; pass --api-resources",
            finding.path,
            finding.item.as_ref().map_or("", |item| &item.label)
        )
    } else {
        finding.to_string()
    }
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
