//! What the import found: all of it for programs, and one screen for people.
//!
//! A **place** is a namespace that can get the new class, with its objects. A **key** is a label or an annotation with
//! which a namespace gives the class its own value.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use nsclass_shared::{
    api::InputType,
    identity::{ObjectIdentity, rank::Rank},
    names::{FOR_EACH_ANNOTATION, GUARDED_PREFIX},
    text::{counted, few, first_few},
};
use serde::Serialize;
use serde_json::json;

use super::{
    item::{Item, Key, When},
    keys::reference,
    kinds::{Kind, kinds},
    omissions,
    peers::admits_outsider,
    platform::{Member, Place, Platform},
    proof::Import,
    read::USUAL,
    selection::{Narrowing, narrowing},
    sharing::Candidate,
    subjects::names_in,
    votes::{readable, tally},
};
use crate::{
    applier::Handover,
    escape::{one_line, shell},
    output::{Output, Style},
};

/// The most lines of a section, and the most characters of one of its lines.
const MAX_LINES: usize = 7;
const WIDTH: usize = 118;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    class: String,
    /// The selected namespaces that could get a class. Every share is one of these.
    selected: usize,
    /// Those that get the class.
    namespaces: usize,
    without_exception: usize,
    /// The objects that are taken over with an override.
    overrides: usize,
    /// The objects in the selected namespaces that stay outside the class, the commonest kind first.
    not_taken_over: Vec<Remainder>,
    /// What most namespaces have, and a new one gets only with `--shared`.
    candidates: Vec<Unshared>,
    items: Vec<Common>,
    keys: Vec<Varying>,
    outliers: Vec<Outlier>,
    kinds: Vec<Kind>,
    narrowing: Option<Narrowing>,
    /// The namespaces that do not get the class, by reason.
    left_out: BTreeMap<&'static str, Vec<String>>,
    /// The documents of objects that the class takes over.
    can_leave: Vec<ReportedManifest>,
    must_stay: Vec<ReportedManifest>,
    /// The files with only documents that can leave.
    removable_files: BTreeSet<String>,
    notes: Vec<String>,
    #[serde(skip)]
    adds_options: bool,
    /// The files that `--write` has changed.
    pub(super) written: Option<Vec<String>>,
}

#[derive(Serialize)]
struct Unshared {
    /// The value for `--shared`.
    name: String,
    /// The items that have it.
    objects: Vec<String>,
}

#[derive(Serialize)]
struct Remainder {
    kind: String,
    objects: usize,
    namespaces: usize,
}

#[derive(Serialize)]
struct Common {
    object: String,
    namespaces: usize,
    when: Option<String>,
    /// The subjects of a role binding that a namespace gets without setting a key.
    subjects: Vec<String>,
    /// Whether its condition tests a list.
    #[serde(skip)]
    is_for_list: bool,
    /// Whether a namespace without a key gets peers outside of it.
    #[serde(skip)]
    has_peers: bool,
    /// Whether it fails in a namespace without keys, or lacks its subjects or peers there.
    #[serde(skip)]
    needs_key: bool,
}

#[derive(Serialize)]
struct Varying {
    key: String,
    /// The first item that reads the key.
    object: String,
    default: Option<String>,
    required: bool,
    /// How many namespaces set which value.
    values: BTreeMap<String, usize>,
}

#[derive(Serialize)]
struct Outlier {
    /// The difference, such as `no ResourceQuota`.
    have: String,
    namespaces: Vec<String>,
}

#[derive(Serialize)]
struct ReportedManifest {
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
    namespace: Option<String>,
    kind: String,
    name: String,
    role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Role {
    Namespace,
    Exception,
    Unmanaged,
    Adopted,
}

impl Report {
    pub(super) fn of(platform: &Platform, import: &Import<'_>, class: &str) -> Self {
        let Import { items, places, .. } = import;
        let manifests = manifests(platform, import).into_iter();
        let (can_leave, must_stay): (Vec<_>, Vec<_>) = manifests.partition(|manifest| manifest.role == Role::Adopted);
        let files = |manifests: &[ReportedManifest]| {
            manifests.iter().filter_map(|manifest| manifest.file.clone()).collect::<BTreeSet<_>>()
        };

        let mut left_out = platform.left_out.clone();
        let imported_names = places.iter().map(|place| &place.name).collect::<HashSet<_>>();
        for place in platform.places.iter().filter(|place| !imported_names.contains(&place.name)) {
            left_out.entry("that the class has nothing for").or_default().push(place.name.clone());
        }

        let handover = handover(platform, import);
        Self {
            class: class.to_owned(),
            selected: platform.places.len(),
            namespaces: places.len(),
            without_exception: places.iter().filter(|place| import.exceptions(place).next().is_none()).count(),
            overrides: places.iter().map(|place| import.overrides(place).count()).sum(),
            not_taken_over: not_taken_over(platform, import),
            candidates: unshared(items, platform.places.len()),
            items: items.iter().map(common).collect(),
            keys: varying(import),
            outliers: outliers(platform, import),
            kinds: kinds(&platform.places),
            narrowing: narrowing(platform, items),
            left_out,
            removable_files: &files(&can_leave) - &files(&must_stay),
            can_leave,
            must_stay,
            notes: notes(platform, import, &handover),
            adds_options: handover.adds_options(),
            written: None,
        }
    }

    /// Takes back the advice to remove manifests.
    pub(super) fn gives_up_no_file(&mut self, why: &str) {
        self.removable_files.clear();
        self.notes.push(format!("Remove no manifest yet: {why}"));
    }

    /// Names the namespaces whose keys `--write` could not put anywhere.
    pub(super) fn lacks_manifests(&mut self, names: &[String]) {
        if names.is_empty() {
            return;
        }
        let names = first_few(names, ", ");
        self.notes.push(format!(
            "No manifest for {names}; a run without --write prints their keys. If an overlay or Flux makes these \
             namespaces from a file that was written, they inherit its keys: do not commit it."
        ));
    }

    pub(super) fn text(&self, has_keys: bool, out: &Output) -> String {
        let mut lines = vec![self.headline()];
        if !self.not_taken_over.is_empty() {
            let kinds: Vec<String> = self.not_taken_over.iter().map(Remainder::text).collect();
            lines.push(one_line(&format!("Not taken over: {}.", kinds.join(", "))));
        }
        lines.extend(self.about_candidates(out));

        let mut section = |title: &str, entries: Vec<String>| {
            if entries.is_empty() {
                return;
            }
            let shown = if entries.len() > MAX_LINES { MAX_LINES - 1 } else { MAX_LINES };
            lines.push(out.paint_error(Style::Strong, title));
            lines.extend(entries.iter().take(shown).map(|entry| format!("  {}", short(entry))));
            if entries.len() > shown {
                lines.push(format!("  and {} more", entries.len() - shown));
            }
        };

        let common = |Common { object, namespaces, when, is_for_list, .. }: &Common| {
            let chosen_by = match when {
                Some(_) if *is_for_list => ", by a list",
                Some(_) => ", by a label",
                None => "",
            };
            format!("{object}: {}{chosen_by}", counted(namespaces, "namespace"))
        };
        section("Common", self.items.iter().map(common).collect());
        section(
            &format!("What varies (annotations under {GUARDED_PREFIX})"),
            self.keys.iter().map(Varying::text).collect(),
        );
        let outlier = |Outlier { have, namespaces }: &Outlier| {
            let verb = if namespaces.len() == 1 { "has" } else { "have" };
            format!("{} {verb} {have}: {}", counted(namespaces.len(), "namespace"), few(namespaces, 2, ", "))
        };
        section("Outliers", self.outliers.iter().map(outlier).collect());

        let left_out = self.left_out.iter().map(|(reason, names)| {
            format!("Left out: {} {reason}: {}", counted(names.len(), "namespace"), first_few(names, ", "))
        });
        lines.extend(left_out.map(|line| short(&line)));
        lines.extend(self.required_keys());
        lines.extend(self.for_new_namespaces().chain(self.notes.iter().cloned()).map(|note| one_line(&note)));
        lines.extend(self.advice());
        if self.namespaces > 0 {
            lines.extend(self.next_steps(has_keys));
        }
        lines.join("\n")
    }

    fn headline(&self) -> String {
        if self.namespaces == 0 {
            return "no object is in enough namespaces to make a class".to_owned();
        }
        let taken: usize = self.items.iter().map(|item| item.namespaces).sum();
        let all = taken + self.not_taken_over.iter().map(|remainder| remainder.objects).sum::<usize>();
        let objects = counted(taken, "object");
        let overrides =
            if self.overrides == 0 { String::new() } else { format!(", {} with an override", self.overrides) };
        let changes = if self.adds_options { "only the options of Argo CD" } else { "no field" };
        format!(
            "NamespaceClass {} takes over {objects} in {}. It changes {changes}, and creates nothing.\n\
             Without an exception: {} of {} selected ({} %). Managed: {taken} of {all} objects ({} %){overrides}.",
            self.class,
            counted(self.namespaces, "namespace"),
            counted(self.without_exception, "namespace"),
            self.selected,
            self.without_exception * 100 / self.selected,
            taken * 100 / all,
        )
    }

    /// The candidates with the flags that name them. These lines are never cut.
    fn about_candidates(&self, out: &Output) -> Vec<String> {
        if self.candidates.is_empty() {
            return Vec::new();
        }

        let mut lines =
            vec![out.paint_error(Style::Strong, "Most namespaces have these, but a new one does not get them")];
        let mut flags = Vec::new();
        for Unshared { name, objects } in &self.candidates {
            lines.push(one_line(&format!("  {name} in {}", objects.join(", "))));
            flags.push(format!("--shared {}", shell(name)));
        }
        lines
            .push("Import again with the flags for those that belong to the platform, and not to one team:".to_owned());
        lines.push(format!("  {}", flags.join(" ")));
        lines
    }

    fn required_keys(&self) -> Option<String> {
        let keys: Vec<&str> = self.keys.iter().filter(|key| key.required).map(|key| key.key.as_str()).collect();
        (!keys.is_empty()).then(|| format!("Every new namespace must set {}.", keys.join(", ")))
    }

    /// Who gets access without a key, and the labels that choose items. These lines are never cut.
    fn for_new_namespaces(&self) -> impl Iterator<Item = String> {
        self.items.iter().filter_map(|Common { object, when, subjects, has_peers, needs_key, .. }| {
            let access = if *has_peers {
                ", which allows traffic with peers outside of it".to_owned()
            } else if subjects.is_empty() {
                String::new()
            } else {
                format!(" for {}", subjects.join(", "))
            };
            let proviso = if *needs_key { ", once it has the keys of that item" } else { "" };
            match when {
                Some(when) => Some(format!("A namespace with {when} gets {object}{access}{proviso}.")),
                None if access.is_empty() => None,
                None => Some(format!("Every new namespace gets {object}{access}{proviso}.")),
            }
        })
    }

    fn advice(&self) -> Option<String> {
        if let Some(Narrowing { without, selector }) = &self.narrowing {
            return Some(format!(
                "Every item has a condition, because none of the common objects is in {}: {}.\n\
                 To import only the others, use the selector -l {}",
                counted(without.len(), "namespace"),
                first_few(without, ", "),
                shell(selector)
            ));
        }

        let kind = |Kind { namespaces, selector }: &Kind| match selector {
            Some(selector) => format!("-l {} ({})", shell(selector), namespaces.len()),
            None => format!("{} like {}", namespaces.len(), namespaces[0]),
        };
        if self.kinds.len() > 1 {
            let count = self.kinds.len();
            let kinds = first_few(self.kinds.iter().map(kind), "; ");
            return Some(format!(
                "There are {count} kinds of namespace. Run this for each with a selector and a --name: {kinds}."
            ));
        }

        let advice = "If the namespaces are of several kinds, run this for each with a selector (-l) and a --name.";
        let fits_badly = self.without_exception * 4 < self.selected * 3 || self.namespaces == 0;
        fits_badly.then(|| advice.to_owned())
    }

    fn next_steps(&self, has_keys: bool) -> Vec<String> {
        let count = |role| self.must_stay.iter().filter(|manifest| manifest.role == role).count();
        let mut lines = vec![format!(
            "Must stay in Git: {}, {} and {}. With -o json, mustStay lists them.",
            counted(count(Role::Namespace), "Namespace"),
            counted(count(Role::Exception), "exception"),
            counted(count(Role::Unmanaged), "unmanaged object"),
        )];
        if self.items.iter().any(|item| item.object.starts_with("RoleBinding ")) {
            lines.push(
                "Review the subjects in the class and in the keys: tenants may have edited live bindings.".to_owned(),
            );
        }
        if let Some(files) = &self.written {
            lines.push(format!("Wrote the keys into {}.", counted(files.len(), "file")));
        }

        lines.push("Next, with the output in FILE and the operator installed:".to_owned());
        lines.push("  nsclass rbac-check -f FILE --for-apply | kubectl apply -f -".to_owned());
        let written_files = if self.written.is_some() { " -R -f DIRECTORY" } else { "" };
        lines.push(format!("  nsclass plan --adopt -f FILE{written_files}"));
        if has_keys {
            lines.push("  sed '/^---$/,$d' FILE | kubectl apply --server-side -f -   # only the class".to_owned());
            lines.push("  nsclass move-in -f FILE".to_owned());
        } else {
            lines.push("  Apply the class, and then commit the changed files.".to_owned());
        }
        lines
    }
}

impl Remainder {
    fn text(&self) -> String {
        let kind = match self.kind.strip_suffix('y') {
            _ if self.objects == 1 => self.kind.clone(),
            Some(stem) if !stem.ends_with(['a', 'e', 'o']) => format!("{stem}ies"),
            _ if self.kind.ends_with('s') => format!("{}es", self.kind),
            _ => format!("{}s", self.kind),
        };
        format!("{} {kind} in {}", self.objects, counted(self.namespaces, "namespace"))
    }
}

impl Outlier {
    fn new<'p>(have: String, places: impl Iterator<Item = &'p Place>) -> Self {
        Self { have, namespaces: places.map(|place| place.name.clone()).collect() }
    }
}

impl Varying {
    fn text(&self) -> String {
        let key = self.key.trim_start_matches(GUARDED_PREFIX);
        let namespaces = counted(self.values.values().sum::<usize>(), "namespace");
        let values = counted(self.values.len(), "value");
        match &self.default {
            Some(default) => format!("{key}: {default} by default; {values} in {namespaces}"),
            None => format!("{key}: no default; {values} in {namespaces}"),
        }
    }
}

fn short(text: &str) -> String {
    let text = one_line(text);
    if text.chars().count() > WIDTH { text.chars().take(WIDTH - 1).chain(['…']).collect() } else { text }
}

fn object_in(item: &Item<'_>, place: &Place) -> Option<ObjectIdentity> {
    Some(ObjectIdentity::new(&item.kind, Some(&place.name), &item.name_in(place)?))
}

/// The objects of a namespace that the class does not take over.
fn remaining<'p>(import: &Import<'_>, place: &'p Place) -> Vec<&'p ObjectIdentity> {
    let adopted: HashSet<&ObjectIdentity> = import.adopted(place).collect();
    place.objects.keys().filter(|object| !adopted.contains(object)).collect()
}

fn not_taken_over(platform: &Platform, import: &Import<'_>) -> Vec<Remainder> {
    let mut by_kind = BTreeMap::new();
    for place in &platform.places {
        for (kind, count) in tally(remaining(import, place).into_iter().map(|object| &object.kind)) {
            let remainder =
                by_kind.entry(kind).or_insert_with(|| Remainder { kind: kind.clone(), objects: 0, namespaces: 0 });
            remainder.objects += count;
            remainder.namespaces += 1;
        }
    }

    let mut remainders: Vec<Remainder> = by_kind.into_values().collect();
    remainders.sort_by_key(|remainder| std::cmp::Reverse(remainder.objects));
    remainders
}

/// Every document of the input, with its role after the import.
fn manifests(platform: &Platform, import: &Import<'_>) -> Vec<ReportedManifest> {
    let places = &import.places;
    let adopted: HashSet<&ObjectIdentity> = places.iter().flat_map(|place| import.adopted(place)).collect();
    let excepted: HashSet<ObjectIdentity> =
        places.iter().flat_map(|place| import.exceptions(place).filter_map(|item| object_in(item, place))).collect();

    let manifests = platform.manifests.iter().map(|(object, file)| {
        let role = match object {
            _ if adopted.contains(object) => Role::Adopted,
            _ if excepted.contains(object) => Role::Exception,
            _ if object.group_kind().is("", "Namespace") => Role::Namespace,
            _ => Role::Unmanaged,
        };
        let ObjectIdentity { kind, namespace, name, .. } = object.clone();
        ReportedManifest { file: file.clone(), namespace, kind, name, role }
    });
    manifests.collect()
}

fn notes(platform: &Platform, import: &Import<'_>, handover: &Handover) -> Vec<String> {
    let Import { items, places, .. } = import;
    let mut notes: Vec<String> = import.refused.iter().map(|why| format!("No item for {why}")).collect();
    notes.extend(omissions::copied_keys(&platform.origins, items));
    notes.extend(omissions::labels(places));
    if platform.homeless > 0 {
        let homeless = counted(platform.homeless, "object");
        notes.push(format!("Ignored: {homeless} without a Namespace in the input."));
    }

    notes.extend(handover.steps().map(|step| step + "."));
    if !platform.is_live && !items.is_empty() {
        notes.push("Files do not say which tools have applied them. nsclass plan --adopt names these.".to_owned());
    }
    notes
}

/// The candidates that `--shared` does not name, in the items that most of the `selected` namespaces have.
fn unshared(items: &[Item<'_>], selected: usize) -> Vec<Unshared> {
    let mut objects_by_name: BTreeMap<&String, BTreeSet<String>> = BTreeMap::new();
    for item in items.iter().filter(|item| item.members.len() * 2 > selected) {
        for candidate in item.candidates.iter().filter(|candidate| !candidate.is_shared()) {
            objects_by_name.entry(&candidate.name).or_default().insert(item.title());
        }
    }

    let entries = objects_by_name.into_iter();
    entries.map(|(name, objects)| Unshared { name: name.clone(), objects: Vec::from_iter(objects) }).collect()
}

fn common(item: &Item<'_>) -> Common {
    let has_shared_peer = Rank::is_network_policy(&item.kind) && item.candidates.iter().any(Candidate::is_shared);
    // No input of an item with a switch is required, so only the report can say that its lists matter.
    let is_needed = |key: &Key| {
        let is_usual_list = matches!(item.when, When::Only(_)) && item.holders(key) == item.members.len();
        key.default.is_none() && (key.kind != InputType::List || is_usual_list)
    };

    Common {
        object: item.title(),
        namespaces: item.members.len(),
        when: item.when.condition(str::to_owned),
        subjects: subjects_without_keys(item),
        is_for_list: matches!(item.when, When::Filled(_)),
        has_peers: has_shared_peer || admits_outsider(&item.kind, &item.manifest),
        needs_key: item.keys.iter().any(is_needed),
    }
}

/// The subjects that are written into a role binding, and those in the defaults of its lists.
fn subjects_without_keys(item: &Item<'_>) -> Vec<String> {
    let mut subjects = Vec::new();
    for subject in item.manifest["subjects"].as_array().into_iter().flatten() {
        let [kind, name] = ["kind", "name"].map(|field| subject[field].as_str().unwrap_or_default());
        let home = subject["namespace"].as_str().map(|home| format!("{home}/")).unwrap_or_default();
        let names = match item.keys.iter().find(|key| subject[FOR_EACH_ANNOTATION] == reference(&key.name)) {
            Some(list) => list.default.as_deref().map(names_in).unwrap_or_default(),
            None => vec![name.to_owned()],
        };
        subjects.extend(names.iter().map(|name| readable(&format!("{kind} {home}{name}"))));
    }
    subjects
}

fn handover(platform: &Platform, import: &Import<'_>) -> Handover {
    let mut handover = Handover::default();
    if import.places.is_empty() {
        return handover;
    }

    for place in &platform.places {
        handover.add_namespace(&place.name, &json!(place.namespace.metadata), &platform.assumed);
        for object in remaining(import, place) {
            handover.add_unmanaged(object, &place.metadata[object], &platform.assumed);
        }
        for item in &import.items {
            if let Some(Member { identity, .. }) = item.members.get(place.name.as_str()) {
                handover.add(identity, &place.metadata[identity], &item.manifest["metadata"], &platform.assumed);
            }
        }
    }
    handover
}

/// Each key once, although several items can read it.
fn varying(import: &Import<'_>) -> Vec<Varying> {
    let items = &import.items;
    let mut values: BTreeMap<&String, BTreeMap<&str, &String>> = BTreeMap::new();
    for member in items.iter().flat_map(|item| item.members.values()) {
        for (key, value) in &member.keys {
            values.entry(key).or_default().insert(member.namespace, value);
        }
    }

    let mut keys: Vec<Varying> = Vec::new();
    for item in items {
        for key in &item.keys {
            if keys.iter().all(|earlier| earlier.key != key.name) {
                let values = tally(values.remove(&key.name).unwrap_or_default().into_values().cloned());
                keys.push(Varying {
                    key: key.name.clone(),
                    object: item.title(),
                    default: key.default.clone(),
                    required: import.requires(key),
                    values,
                });
            }
        }
    }
    keys
}

/// First the namespaces without any guardrail or binding of a kind that most have, then the others by their number.
fn outliers(platform: &Platform, import: &Import<'_>) -> Vec<Outlier> {
    let mut outliers = without_vital_kind(platform);

    let mut item_outliers = Vec::new();
    let is_usual = |item: &&Item<'_>| item.members.len() * 2 > platform.places.len() || item.when == When::Always;
    for item in import.items.iter().filter(is_usual) {
        let has_object =
            |place: &Place| object_in(item, place).is_some_and(|object| place.objects.contains_key(&object));
        let is_kind_reported = outliers.iter().any(|outlier| outlier.have == format!("no {}", item.kind.kind));
        let is_reported = |place: &Place| is_kind_reported && lacks_kind(place, &item.kind.group, &item.kind.kind);

        let non_members = import.places.iter().copied().filter(|place| !item.members.contains_key(place.name.as_str()));
        let lacking = non_members.clone().filter(|place| !has_object(place) && !is_reported(place));
        let differing = non_members.filter(|place| has_object(place));
        item_outliers.push(Outlier::new(format!("no {}", item.title()), lacking));
        item_outliers.push(Outlier::new(format!("a different {}", item.title()), differing));
    }
    item_outliers.sort_by_key(|outlier| std::cmp::Reverse(outlier.namespaces.len()));

    outliers.extend(item_outliers);
    outliers.retain(|outlier| !outlier.namespaces.is_empty());
    outliers
}

/// For each kind of guardrail or binding that most namespaces have, the namespaces without any.
fn without_vital_kind(platform: &Platform) -> Vec<Outlier> {
    let vital_kinds = USUAL
        .into_iter()
        .filter(|[group, kind, _]| Rank::of(group, kind) == Rank::Restriction || *kind == "RoleBinding");
    let outliers = vital_kinds.map(|[group, kind, _]| {
        Outlier::new(format!("no {kind}"), platform.places.iter().filter(|place| lacks_kind(place, group, kind)))
    });
    outliers.filter(|outlier| outlier.namespaces.len() * 2 < platform.places.len()).collect()
}

fn lacks_kind(place: &Place, group: &str, kind: &str) -> bool {
    !place.objects.keys().any(|object| object.group == group && object.kind == kind)
}
