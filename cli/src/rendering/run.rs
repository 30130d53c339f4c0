//! Checks each class and renders it for its namespaces. Prints errors and warnings as it finds them.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::Arc,
};

use anyhow::Result;
use kube::{
    ResourceExt,
    api::{ApiResource, DynamicObject},
};
use nsclass_manifests::kinds::{KindTable, Kinds};
use nsclass_reconcile::{
    catalog::{Catalog, ClassSnapshot, class_label, class_of, selecting},
    namespace::{Lookups, Target, Version},
};
use nsclass_shared::{
    api::NamespaceClass,
    class::{
        check::{
            Known, Reviewer, has_mistake, review,
            schema::as_warnings,
            selection::{Choice, Selecting},
            value_rules,
        },
        finding::{Finding, Reason},
        parse::{
            CompiledClass, ReadClass, Unreadable,
            inputs::InputSource,
            team::{Teams, team_of},
            variables::Variables,
        },
        render::{
            RenderedItems, RenderedObject,
            exception::{self, Exceptions},
            keys::classes_that_read_keys,
            overrides::Overrides,
        },
    },
    config::{Config, Settings},
    identity::Gvk,
    names::{CLASS_LABEL, EXCEPT_ANNOTATION, EXCEPT_UNTIL_ANNOTATION, GUARDED_PREFIX, HOME_LABEL, TEAM_LABEL},
    scope::WatchedNamespace,
    text::nearest,
};
use serde_json::{Value, json};

use super::{Input, Knowledge, Mode, scope};
use crate::{
    alike,
    input::{self, Document, copied_gate_label, namespace_mistakes, schema},
    output::{Output, Style},
    preview::{
        classes::budgets,
        keys::{ReadKeys, SCHEMAS, mistyped_class_label},
    },
};

#[derive(Default)]
pub(crate) struct RenderOutcome {
    /// The rendered manifests, each after the comment that is printed above it.
    pub(crate) objects: Vec<(String, Value)>,
    pub(crate) has_errors: bool,
    /// Whether an element of a list is left out of an object.
    pub(crate) is_incomplete: bool,
}

pub(crate) fn render_all(input: &Input, knowledge: &Knowledge, mode: Mode<'_>, out: &Output) -> Result<RenderOutcome> {
    let settings = match &knowledge.config {
        None => Config::default().settings()?,
        Some(path) => input::settings(path)?,
    };
    let kinds = input::kinds(knowledge.api_resources.as_deref())?;
    let resource = ApiResource::erase::<NamespaceClass>(&());
    let classes = input
        .classes
        .iter()
        .map(|(name, class)| DynamicObject::new(name, &resource).data(json!({ "spec": class.value["spec"] })));
    let catalog = ClassSnapshot::new(classes, &settings, &|gvk: &Gvk| scope(&kinds, gvk), "is not in the file");

    let mut run = Run {
        mode,
        input,
        settings: &settings,
        kinds: &kinds,
        resources: kinds.resources().collect(),
        catalog: &catalog,
        keys: ReadKeys::of(&catalog),
        teams: &input::teams(input.teams.values()),
        budgets: &budgets(input.namespaces.iter().map(|(namespace, _)| namespace)),
        only_class: if mode.is_validate() { None } else { input.only_class() },
        out,
        outcome: RenderOutcome::default(),
        wrong_values: BTreeMap::new(),
    };

    let checked: BTreeMap<_, _> =
        input.classes.iter().map(|(name, document)| (name.as_str(), run.check(name, document))).collect();

    let selecting: Vec<_> = catalog.all().iter().filter_map(|class| selecting(&catalog, &settings, class)).collect();
    let mut classes_of_teams: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (namespace, document) in &input.namespaces {
        if mode.is_validate() {
            for mistake in namespace_mistakes(document).into_iter().chain(copied_gate_label(document)) {
                run.error(&mistake);
            }
        }

        let place = run.place(document, Some(CLASS_LABEL));
        let class = run.choose_class(namespace, &selecting, &place);
        if let Some(team) = team_of(namespace.labels()) {
            classes_of_teams.entry(team).or_default().extend(classes_that_read_keys(namespace.labels()).chain(class));
        }
        let Some(name) = class else { continue };
        match checked.get(name) {
            Some(Some(class)) => run.render(class, namespace, document),
            Some(None) => {}
            None => {
                let hint = nearest(name, checked.keys().copied())
                    .map_or("add it with -f".to_owned(), |meant| format!("did you mean {meant}?"));
                let namespace = namespace.name_any();
                run.error(&format!("{place}Namespace {namespace}: NamespaceClass {name} is not in the files; {hint}"));
            }
        }
    }

    run.say_wrong_values();
    for (name, document) in &input.teams {
        run.check_team(document, &Vec::from_iter(classes_of_teams.remove(name.as_str()).unwrap_or_default()));
    }

    let mut items = checked.values().flatten().flat_map(|checked| checked.class.compiled.items());
    let has_failed = run.outcome.has_errors || (mode.is_validate() && crate::output::has_warned());
    if has_failed && knowledge.config.is_none() && items.any(|item| item.target().is_some()) {
        run.note("this command reads no cluster; give it policy.permit with --config FILE");
    }
    Ok(run.outcome)
}

struct Run<'a> {
    mode: Mode<'a>,
    input: &'a Input,
    settings: &'a Settings,
    kinds: &'a KindTable,
    resources: BTreeSet<String>,
    catalog: &'a ClassSnapshot,
    keys: ReadKeys,
    teams: &'a Teams,
    budgets: &'a BTreeMap<String, String>,
    only_class: Option<&'a str>,
    out: &'a Output,
    outcome: RenderOutcome,
    /// For `validate`: the findings in rendered objects, by class, path and shape. They are printed last, so that one
    /// mistake in an item is printed once.
    wrong_values: BTreeMap<(String, String, String), Vec<WrongValue>>,
}

/// A finding in an object of one namespace.
struct WrongValue {
    namespace: String,
    /// What its message begins with, if no other namespace has it.
    prefix: String,
    finding: Finding,
}

/// A class with those that it includes, and the findings that were printed for it.
struct CheckedClass {
    class: ReadClass<'static>,
    findings: Vec<Finding>,
}

impl<'a> Run<'a> {
    /// Prints what is wrong with a class in every namespace. `None` if it is not to be rendered.
    fn check(&mut self, name: &str, document: &Document) -> Option<CheckedClass> {
        let mut refusals = schema::errors(&document.value);
        let mut checked = None;
        if self.only_class.is_none_or(|only| only == name) {
            for finding in &document.missing_values {
                let text = document.locate_finding(name, finding);
                if finding.is_error() {
                    self.error(&text);
                } else {
                    self.note(&text);
                }
            }
            match self.compose(name, document) {
                Ok(class) => checked = Some(self.validate(class)),
                // Prefer the errors of the schema, because they name the field.
                Err(_) if refusals.iter().any(|error| error.path.starts_with("spec")) => {
                    for error in refusals.drain(..) {
                        self.error(&document.locate_field(name, &error));
                    }
                }
                Err(error) => self.error(&document.locate_finding(name, &error.into())),
            }
        }

        let reported_paths: BTreeSet<&str> =
            checked.iter().flat_map(|class| &class.findings).map(|finding| &*finding.path).collect();
        for error in refusals.iter().filter(|error| !reported_paths.contains(error.path.as_str())) {
            // A class can be rendered with nothing but its name and its spec.
            if self.mode.is_strict() || error.path.starts_with("spec.") {
                self.warn(&document.locate_field(name, error));
            }
        }
        checked
    }

    /// The class with those that it includes.
    fn compose(&self, name: &str, document: &Document) -> Result<ReadClass<'static>, Unreadable> {
        let own = ReadClass::of_value(name, document.value["spec"].clone())?;
        let Some(stored) = self.catalog.get(name) else { return Ok(own) };
        let composed = self.catalog.composed(&stored, &self.settings.guarded).compiled?;
        Ok(ReadClass { compiled: Arc::unwrap_or_clone(composed) })
    }

    fn validate(&mut self, class: ReadClass<'static>) -> CheckedClass {
        let Self { settings, kinds, .. } = *self;
        let scope_of = |gvk: &Gvk| scope(kinds, gvk);
        let known = Known {
            schemas: &[&self.input.schemas, &*SCHEMAS],
            resources: Some(&self.resources),
            ..Known::new(&settings.policy, &settings.guarded, &scope_of)
        };
        let reviewer = if self.mode.is_validate() { Reviewer::Validate } else { Reviewer::Render };
        let findings: Vec<Finding> =
            review(reviewer, None, &class.compiled, &known).into_iter().map(|reviewed| reviewed.finding).collect();

        let name = class.compiled.name();
        for finding in &findings {
            let author = author(&class.compiled, finding);
            // An included class has its own check, which finds all but a conflict with another class.
            if !self.mode.is_validate() || author == name || finding.reason == Reason::DuplicateResource {
                let place = match self.input.classes.get(author) {
                    Some(document) if self.mode.is_validate() => document.place(&finding.path) + ": ",
                    _ => String::new(),
                };
                self.say(&(place + &self.prefix("NamespaceClass", name)), finding);
            }
        }
        CheckedClass { class, findings }
    }

    fn choose_class(
        &self,
        namespace: &'a WatchedNamespace,
        selecting: &'a [Selecting],
        place: &str,
    ) -> Option<&'a str> {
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
            self.mode.is_strict() && (class.is_some_and(|class| self.catalog.get(class).is_none()) || typo.is_some());
        if self.only_class.is_some() && !label_counts {
            return self.only_class;
        }

        if let Some(typo) = typo {
            self.warn(&format!("{place}Namespace {name}: {typo}"));
        } else if class.is_none() {
            self.note(&format!("{place}Namespace {name} has no class"));
        }
        class
    }

    fn render(&mut self, checked: &CheckedClass, namespace: &WatchedNamespace, document: &Document) {
        let Self { settings, kinds, catalog, .. } = *self;
        let class = &checked.class.compiled;
        let target = Target::of(namespace, None);
        let name = target.name;
        let prefix = self.prefix("Namespace", target.name);
        let place = self.place(document, None);

        if settings.is_reserved(name) {
            self.warn(&format!(
                "{place}namespace {name} is reserved: the operator manages it only if scope.allowReserved contains it"
            ));
        }
        self.check_keys(class, namespace, document, &prefix);

        let lookups = Lookups {
            kinds: &|gvk: &Gvk| scope(kinds, gvk),
            sources: &BTreeMap::new(),
            annotations: namespace.annotations(),
            teams: self.teams,
            budget: namespace.labels().get(HOME_LABEL).and_then(|home| self.budgets.get(home)).map(String::as_str),
            now: jiff::Timestamp::now(),
            definition_is_going: false,
        };
        let Ok(version) = Version::of::<Infallible>(catalog, &|_, _| Ok(None), settings, class.name(), target);
        let mut rendered = version.rendered(target, &lookups, settings);
        let exceptions = Exceptions::of(target.labels, lookups.annotations, lookups.now);
        for problem in exception::unreadable_ends(lookups.annotations) {
            self.error(&format!("{}{prefix}{problem}", self.place(document, Some(EXCEPT_UNTIL_ANNOTATION))));
        }
        let excepted_objects = take_exceptions(&mut rendered, name, &exceptions);
        for object in excepted_objects {
            self.note(&format!("{place}{prefix}{object} is an exception in this namespace"));
        }

        for bad in rendered.overridden.iter().filter_map(|overridden| overridden.result.as_ref().err()) {
            self.error(&format!("{}{prefix}{bad}", self.place(document, Some(&bad.key))));
        }

        let variables = target.variables(&lookups, class.name());
        for bad in class.bad_values(&variables) {
            let key = match bad.source {
                // The check of the team says it once.
                InputSource::Team if self.mode.is_validate() => continue,
                InputSource::Unknown => TEAM_LABEL.to_owned(),
                _ => format!("{GUARDED_PREFIX}{}", bad.name),
            };
            let place = self.place(document, Some(&key));
            self.say(&(place + &prefix), &bad.finding());
        }

        let mut findings = Vec::new();
        add_missing(&mut findings, &rendered, settings);
        let (metadata, failed_keys) = class.render_metadata(&variables);
        findings.extend(failed_keys.into_iter().map(|(_, finding)| finding));
        findings.extend(class.check_security_levels(&variables));
        if !metadata.is_empty() {
            let title = format!("{prefix}labels and annotations of the namespace itself");
            self.outcome.objects.push((title, metadata.manifest(name)));
        }
        for object in rendered.objects {
            for finding in self.check_object(checked, &object, &variables) {
                if !self.mode.is_validate() || checked.findings.contains(&finding) {
                    findings.push(finding);
                    continue;
                }
                let shape = alike::shape(&self.message(&finding), name);
                let key = (author(class, &finding).to_owned(), finding.path.clone(), shape);
                let wrong = WrongValue { namespace: name.to_owned(), prefix: format!("{place}{prefix}"), finding };
                self.wrong_values.entry(key).or_default().push(wrong);
            }
            self.outcome.objects.push((format!("{prefix}{}", object.item.label), object.manifest));
        }

        findings.retain(|finding| !checked.findings.contains(finding));
        findings.dedup();
        for finding in &findings {
            self.say(&format!("{place}{prefix}"), finding);
        }
        for finding in rendered.left_out.iter().flat_map(|grant| &grant.findings) {
            self.outcome.is_incomplete = true;
            let text = format!("{place}{prefix}left out of the object: {finding} ({})", finding.reason);
            self.out.complain(Style::Bad, "error", &text);
        }
    }

    /// A wrong value in several namespaces points at its item, and one in a single namespace at that namespace.
    fn say_wrong_values(&mut self) {
        for ((class, path, _), wrong) in std::mem::take(&mut self.wrong_values) {
            let first = &wrong[0];
            let Some(document) = self.input.classes.get(&class).filter(|_| wrong.len() > 1) else {
                self.say(&first.prefix, &first.finding);
                continue;
            };
            let messages: Vec<String> = wrong.iter().map(|it| self.message(&it.finding)).collect();
            let names: Vec<&String> = wrong.iter().map(|it| &it.namespace).collect();
            let variants: Vec<_> = names.iter().copied().zip(messages.iter().map(String::as_str)).collect();
            let general = alike::general(&variants);
            let text =
                format!("{}: NamespaceClass {class}, in {}: {general}", document.place(&path), alike::places(&names));
            self.say_as(&first.finding, &text);
        }
    }

    /// The wrong types in a rendered object, or else its wrong values.
    fn check_object(&self, checked: &CheckedClass, object: &RenderedObject, variables: &Variables<'_>) -> Vec<Finding> {
        let items = checked.class.compiled.items();
        let Some(item) = items.iter().find(|item| *item.item_ref() == object.item) else { return Vec::new() };

        let wrong_types = SCHEMAS.check_rendered(item, &object.manifest, variables);
        if !wrong_types.is_empty() || has_mistake(&checked.findings, item) {
            return wrong_types;
        }
        self.graded(value_rules::check_object(item, &object.manifest))
    }

    /// A wrong value is an error only for `validate`, because the object can still be rendered.
    fn graded(&self, findings: Vec<Finding>) -> Vec<Finding> {
        if self.mode.is_validate() { findings } else { as_warnings(findings) }
    }

    /// Warns about the keys of a namespace that nothing reads.
    fn check_keys(&self, class: &CompiledClass<'_>, namespace: &WatchedNamespace, document: &Document, prefix: &str) {
        let name = class.name();
        let guarded = &self.settings.guarded;
        let warn = |key: &str, text: &str| {
            if !self.mode.is_other_key(key) {
                self.warn(&format!("{}{prefix}{text}", self.place(document, Some(key))));
            }
        };
        for slip in self.keys.slips(name, namespace, guarded) {
            warn(slip.key.key().unwrap_or_default(), &slip.to_string());
        }
        let overrides = Overrides::of(namespace.annotations(), jiff::Timestamp::now());
        let unmatched = self.keys.catalog().unmatched_overrides(name, &namespace.name_any(), &overrides);
        for unknown in self.keys.unknown(name, namespace, guarded).into_iter().chain(unmatched) {
            warn(&unknown.key, &unknown.words);
        }
        for exception in self.keys.unmatched_exceptions(name, namespace) {
            self.note(&format!("{}{prefix}{exception}", self.place(document, Some(EXCEPT_ANNOTATION))));
        }
        if self.mode.is_validate() && class.has_inputs() {
            for key in self.keys.unread(name, namespace, guarded).iter().filter_map(|key| key.key()) {
                warn(
                    key,
                    &format!("class {name} does not read {key}; rename or remove it, or name it in --other-keys"),
                );
            }
        }
    }

    /// Compares a team with the classes of its namespaces in the files. Without any, all classes count.
    fn check_team(&mut self, document: &Document, classes: &[&str]) {
        let mut errors = document.team_errors();
        let team = document.team();
        let catalog = self.keys.catalog();
        let place = |input: &str| document.place(&format!("spec.inputs[{input}]"));
        if self.mode.is_validate() {
            let bad_values = catalog.bad_values_of_team(&team, classes);
            errors.extend(bad_values.iter().map(|bad| format!("{}: {bad} ({})", place(&bad.name), bad.reason())));
        }

        let classes = if classes.is_empty() { &catalog.classes() } else { classes };
        for unread in catalog.unread_inputs(&team, classes) {
            if self.mode.is_validate() && !self.mode.is_other_key(&format!("{GUARDED_PREFIX}{}", unread.name)) {
                self.warn(&format!("{}: {}", place(&unread.name), unread.words));
            }
        }
        for error in errors {
            self.error(&error);
        }
    }

    /// What a message begins with, if it could be about several objects.
    fn prefix(&self, kind: &str, name: &str) -> String {
        if self.only_class.is_some() { String::new() } else { format!("{kind} {name}: ") }
    }

    /// File and line of a key of a Namespace, or else of its name, if this command prints them.
    fn place(&self, namespace: &Document, key: Option<&str>) -> String {
        let of_key = key.and_then(|key| {
            let has_key = |field: &&str| namespace.value["metadata"][field].get(key).is_some();
            Some(format!("metadata.{}[{key}]", ["annotations", "labels"].into_iter().find(has_key)?))
        });
        let path = of_key.as_deref().unwrap_or("metadata.name");
        if self.mode.is_validate() { namespace.place(path) + ": " } else { String::new() }
    }

    fn say(&mut self, prefix: &str, finding: &Finding) {
        self.say_as(finding, &format!("{prefix}{}", self.message(finding)));
    }

    fn message(&self, finding: &Finding) -> String {
        format!("{} ({})", describe(finding, self.kinds.is_ready()), finding.reason)
    }

    /// Prints a text with the severity of a finding.
    fn say_as(&mut self, finding: &Finding, text: &str) {
        if finding.is_error() {
            self.error(text);
        } else if finding.is_note() {
            self.note(text);
        } else {
            self.warn(text);
        }
    }

    fn note(&self, text: &str) {
        self.out.complain(Style::Quiet, "note", text);
    }

    fn warn(&self, text: &str) {
        self.out.complain(Style::Warning, "warning", text);
    }

    fn error(&mut self, text: &str) {
        self.outcome.has_errors = true;
        self.out.complain(Style::Bad, "error", text);
    }
}

/// The class whose text a finding is about.
fn author<'c>(class: &'c CompiledClass<'_>, finding: &Finding) -> &'c str {
    class.item_of(finding).and_then(|item| item.included_class()).unwrap_or(class.name())
}

/// Removes the objects that the class does not manage in the namespace, and returns their names.
fn take_exceptions(rendered: &mut RenderedItems, namespace: &str, exceptions: &Exceptions) -> BTreeSet<String> {
    let mut taken = BTreeSet::new();
    let mut stays = |gvk: &Gvk, name: &str| {
        let is_excepted = exceptions.covers(&gvk.group_kind(), name);
        if is_excepted {
            taken.insert(format!("{} {name}", gvk.kind));
        }
        !is_excepted
    };
    rendered.overridden.retain(|it| stays(&it.of_class.gvk, &it.of_class.name));
    rendered.objects.retain(|object| {
        object.manifest["metadata"].get("namespace").is_some_and(|stated| stated != namespace)
            || stays(&object.gvk, &object.name)
    });
    for items in [&mut rendered.withheld, &mut rendered.left_out] {
        items.retain(|item| item.name.as_ref().is_none_or(|name| stays(&item.gvk, name)));
    }
    taken
}

/// Adds the errors of a rendering, each only once.
fn add_missing(findings: &mut Vec<Finding>, rendered: &RenderedItems, settings: &Settings) {
    let withheld = rendered.withheld.iter().flat_map(|withheld| withheld.findings.iter().cloned());
    for finding in withheld.chain(rendered.faults.iter().cloned()).chain(rendered.denials(&settings.policy)) {
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }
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
