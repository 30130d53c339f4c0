//! Asks [`nsclass_reconcile::namespace::Wanted`] about the classes of a cluster, as they are or with a change.

mod manifests;

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::{Arc, Mutex, OnceLock},
};

use jiff::Timestamp;
use kube::{ResourceExt, api::DynamicObject};
pub(crate) use nsclass_reconcile::catalog::class_of;
use nsclass_reconcile::{
    catalog::{Catalog, ClassSnapshot, ParsedClass, class_after_deletion, class_label, selecting},
    claims::{Home, Rules},
    namespace::{Lookups, RuntimeFacts, Situation, Subject, Target, Version, Wanted},
};
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassBinding, Revision, conditions, get_condition},
    class::{
        check::selection::{Choice, Selecting},
        parse::{
            CompiledClass,
            copy::Sources,
            inputs::BadValue,
            team::{Team, Teams},
            template::Variable,
            variables::Variables,
        },
        render::{exception::Exceptions, keys::Slip, overrides::Overrides},
    },
    config::Settings,
    kinds::Kinds,
    names::{BUDGET_ANNOTATION, CLASS_LABEL, HOME_LABEL, SELECTED_ANNOTATION},
    reason::Reason,
    scope::{Selector, Verdict, WatchedNamespace},
};

use super::{
    keys::{ReadKeys, ValueCheck},
    roles::KnownRoles,
    simulation::Simulation,
};
use manifests::GeneralManifests;
pub(crate) use manifests::{General, with_variables, without_variables};

/// The stored revisions of some classes.
pub(crate) type Revisions = BTreeMap<String, BTreeMap<Revision, ParsedClass>>;

/// What the result depends on besides classes and namespaces.
pub(crate) struct Environment {
    pub(crate) settings: Settings,
    pub(crate) kinds: Box<dyn Kinds + Send + Sync>,
    /// The objects that classes copy, without their data.
    pub(crate) sources: Sources,
    /// For a class that is missing here, all namespaces are assumed to have its latest revision.
    pub(crate) revisions: Revisions,
    pub(crate) roles: KnownRoles,
    /// The teams before any change.
    pub(crate) teams: Arc<Teams>,
    /// By home.
    pub(crate) budgets: BTreeMap<String, String>,
    pub(crate) now: Timestamp,
}

impl Environment {
    pub(crate) fn scope(&self, namespace: &WatchedNamespace) -> Verdict {
        self.settings.scope.judge(&namespace.name_any(), namespace.labels())
    }
}

/// All classes and teams of the cluster at one point in time.
pub(crate) struct Classes<'a> {
    environment: &'a Environment,
    pub(crate) catalog: ClassSnapshot,
    pub(crate) names: Vec<String>,
    teams: Arc<Teams>,
    selecting: Vec<Selecting>,
    /// The selectors of all classes, also of those that are not accepted.
    selectors: OnceLock<Vec<(String, Selector)>>,
    general: Mutex<GeneralManifests>,
    keys: OnceLock<ReadKeys>,
    /// The revisions that a change has replaced.
    replaced: BTreeMap<String, ParsedClass>,
}

impl<'a> Classes<'a> {
    /// Compiles the classes.
    pub(crate) fn new(objects: &BTreeMap<String, DynamicObject>, environment: &'a Environment) -> Self {
        Self::after(&ClassSnapshot::default(), objects, environment)
    }

    /// Other classes in the same environment, with its teams. Versions that are compiled already are not compiled again.
    pub(crate) fn with(&self, objects: &BTreeMap<String, DynamicObject>) -> Self {
        Self::after(&self.catalog, objects, self.environment)
    }

    fn after(known: &ClassSnapshot, objects: &BTreeMap<String, DynamicObject>, environment: &'a Environment) -> Self {
        let Environment { settings, kinds, .. } = environment;
        let catalog = known.changed_to(objects.values().cloned(), settings, &**kinds, "does not exist");
        let selecting =
            objects.values().filter_map(|class| selecting(&catalog, &environment.settings, class)).collect();
        let names = objects.keys().cloned().collect();
        Self {
            environment,
            catalog,
            names,
            teams: environment.teams.clone(),
            selecting,
            selectors: OnceLock::new(),
            general: Mutex::default(),
            keys: OnceLock::new(),
            replaced: BTreeMap::new(),
        }
    }

    /// The classes after a change, when the rollouts that it starts are over.
    pub(crate) fn changed_to(&self, objects: &BTreeMap<String, DynamicObject>, teams: &BTreeMap<String, Team>) -> Self {
        let mut next = self.replaced_by(objects, teams);
        next.catalog.roll_out_since(&self.catalog);
        next
    }

    /// The classes right after a change, when its rollouts have reached no namespace. `None` if no class has rollouts.
    pub(crate) fn just_changed_to(
        &self,
        objects: &BTreeMap<String, DynamicObject>,
        teams: &BTreeMap<String, Team>,
    ) -> Option<Self> {
        let has_rollouts = objects.values().any(|class| class.data["spec"]["rollout"].is_object());
        has_rollouts.then(|| self.replaced_by(objects, teams))
    }

    /// Like [`Self::with`], but keeps today's revisions, because a write can depend on the previous manifest (class.md C148).
    fn replaced_by(&self, objects: &BTreeMap<String, DynamicObject>, teams: &BTreeMap<String, Team>) -> Self {
        let composed = |class: Arc<_>| self.catalog.composed(&class, &self.environment.settings.guarded);
        let replaced = objects.keys().filter_map(|name| Some((name.clone(), composed(self.catalog.get(name)?))));
        let mut next = Self { replaced: replaced.collect(), ..self.with(objects) };
        if !teams.is_empty() {
            Arc::make_mut(&mut next.teams).extend(teams.values().cloned());
        }
        next
    }

    pub(crate) fn teams(&self) -> &Teams {
        &self.teams
    }

    /// The revision of a class, without those that it includes.
    pub(crate) fn revision_of(&self, class: &str) -> Option<Revision> {
        Some(self.catalog.parsed(&*self.catalog.get(class)?).revision)
    }

    pub(crate) fn variables<'v>(
        &'v self,
        namespace: &'v WatchedNamespace,
        class: &'v CompiledClass<'_>,
    ) -> Variables<'v> {
        super::keys::variables(namespace, class, &self.teams)
    }

    fn lookups<'l>(&'l self, namespace: &'l WatchedNamespace) -> Lookups<'l> {
        Lookups {
            kinds: &*self.environment.kinds,
            sources: &self.environment.sources,
            annotations: namespace.annotations(),
            teams: &self.teams,
            budget: namespace
                .labels()
                .get(HOME_LABEL)
                .and_then(|home| self.environment.budgets.get(home))
                .map(String::as_str),
            now: self.environment.now,
            definition_is_going: false,
        }
    }

    /// The classes whose selector matches the namespace, accepted or not.
    pub(crate) fn with_matching_selector(&self, namespace: &WatchedNamespace) -> impl Iterator<Item = &str> {
        let selectors = self.selectors.get_or_init(|| {
            let selector_of = |class: &DynamicObject| self.catalog.parsed(class).compiled.ok()?.selector().cloned();
            self.catalog.all().iter().filter_map(|class| Some((class.name_any(), selector_of(class)?))).collect()
        });
        let matching = selectors.iter().filter(|(_, selector)| selector.matches(namespace.labels()));
        matching.map(|(class, _)| class.as_str())
    }

    /// What decides about claims.
    pub(crate) fn rules(&self) -> Rules<'_> {
        Rules {
            catalog: &self.catalog,
            teams: &self.teams,
            settings: &self.environment.settings,
            now: self.environment.now,
        }
    }

    /// A home with the earlier revisions that its costs depend on.
    pub(crate) fn with_revisions(&self, home: &Home) -> Home {
        let stored =
            |key: (String, Revision)| Some((key.clone(), self.environment.revisions.get(&key.0)?.get(&key.1)?.clone()));
        Home {
            revisions: home.earlier_revisions(self.rules()).into_iter().filter_map(stored).collect(),
            ..home.clone()
        }
    }

    /// Whether a class is one of `names`, or includes one.
    pub(crate) fn has_part(&self, class: &str, names: &BTreeSet<String>) -> bool {
        !self.catalog.included_in(class).is_disjoint(names)
    }

    /// Whether the earlier revisions of a class were read.
    pub(crate) fn has_history(&self, class: &str) -> bool {
        self.environment.revisions.contains_key(class)
    }

    /// Whether namespaces can have an earlier revision of a class, and the latest one stands in for it.
    pub(crate) fn lacks_history(&self, class: &str) -> bool {
        !self.has_history(class) && self.catalog.get(class).is_some_and(|class| is_behind(&class))
    }

    /// The instance of the operator that manages the namespace of a binding, unless that is this one.
    pub(crate) fn other_instance<'b>(&self, binding: &'b NamespaceClassBinding) -> Option<&'b str> {
        let own = self.environment.settings.config.instance.as_str();
        Some(binding.spec.instance.as_str()).filter(|instance| !["", own].contains(instance))
    }

    fn history(&self) -> impl Fn(&str, Revision) -> Result<Option<ParsedClass>, Infallible> {
        |class, revision| {
            let last = || Some(self.catalog.composed(&*self.catalog.get(class)?, &self.environment.settings.guarded));
            let assumed = || self.replaced.get(class).cloned().or_else(last);
            Ok(self.environment.revisions.get(class).map_or_else(assumed, |stored| stored.get(&revision).cloned()))
        }
    }

    /// The namespace with its class label, after the selectors of the classes were applied.
    pub(crate) fn labelled<'n>(&self, namespace: &'n WatchedNamespace) -> Cow<'n, WatchedNamespace> {
        let scope = self.environment.scope(namespace);
        let catalog = &self.catalog;
        let settings = &self.environment.settings;
        let is_deleted = class_of(namespace)
            .and_then(|name| catalog.get(name))
            .is_some_and(|class| class.metadata.deletion_timestamp.is_some());
        let next = if is_deleted { class_after_deletion(catalog, settings, namespace, scope) } else { None };
        match next
            .as_deref()
            .map_or_else(|| class_label(catalog, settings, namespace, scope, &self.selecting), Choice::Set)
        {
            Choice::Set(class) => {
                let mut namespace = with_class(namespace, class);
                namespace.annotations_mut().insert(SELECTED_ANNOTATION.to_owned(), class.to_owned());
                Cow::Owned(namespace)
            }
            Choice::Remove => {
                let mut namespace = namespace.clone();
                namespace.labels_mut().remove(CLASS_LABEL);
                namespace.annotations_mut().remove(SELECTED_ANNOTATION);
                Cow::Owned(namespace)
            }
            Choice::Keep => Cow::Borrowed(namespace),
        }
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.environment.settings
    }

    pub(crate) fn is_in_scope(&self, namespace: &WatchedNamespace) -> bool {
        self.environment.scope(namespace) == Verdict::InScope
    }

    /// The exceptions of a namespace at the present time.
    pub(crate) fn exceptions(&self, namespace: &WatchedNamespace) -> Exceptions {
        Exceptions::of(namespace.labels(), namespace.annotations(), self.environment.now)
            .in_namespace(&namespace.name_any())
    }

    pub(crate) fn overrides(&self, namespace: &WatchedNamespace) -> Overrides {
        Target::of(namespace, None).overrides(&self.lookups(namespace))
    }

    pub(crate) fn is_reserved(&self, namespace: &WatchedNamespace) -> bool {
        self.environment.settings.is_reserved(&namespace.name_any())
    }

    /// The classes whose selectors match a namespace, in or out of scope.
    pub(crate) fn selecting<'s>(&'s self, namespace: &'s WatchedNamespace) -> impl Iterator<Item = &'s str> {
        self.selecting
            .iter()
            .filter(|class| class.selector.matches(namespace.labels()))
            .map(|class| class.name.as_str())
    }

    /// The classes whose selectors match a [labelled](Self::labelled) namespace that has another class.
    pub(crate) fn selecting_in_vain<'s>(&'s self, namespace: &'s WatchedNamespace) -> impl Iterator<Item = &'s str> {
        let has_other = |class: &&str| class_of(namespace).is_some_and(|has| has != *class);
        self.selecting(namespace).filter(has_other).filter(|_| self.is_in_scope(namespace))
    }

    /// What a reconcile of a [labelled](Self::labelled) namespace begins with, if no object was changed by others.
    pub(crate) fn situation(
        &self,
        namespace: &WatchedNamespace,
        binding: Option<&Arc<NamespaceClassBinding>>,
    ) -> Situation {
        let environment = self.environment;
        let name = &namespace.name_any();
        let status = binding.and_then(|binding| binding.status.as_ref());
        let ready = status.and_then(|status| get_condition(&status.conditions, conditions::READY));
        // A namespace that is not ready can have objects that wait for their repair.
        let has_suspects = ready.is_some_and(|ready| ready.status != "True");
        let subject =
            Subject { name, namespace: Some(namespace), scope: environment.scope(namespace), binding, has_suspects };
        let Ok(wanted) = Wanted::of(&self.catalog, &self.history(), &environment.settings, subject);

        let unlicensed = ready.filter(|ready| ready.reason == Reason::LicenceRequired.as_str());
        let runtime =
            RuntimeFacts { unlicensed: unlicensed.map(|ready| ready.message.clone()), ..RuntimeFacts::default() };
        wanted.situation(&self.lookups(namespace), runtime)
    }

    /// The reconciles of such a namespace, before their first step.
    pub(crate) fn simulation<'n>(
        &self,
        namespace: &'n WatchedNamespace,
        binding: Option<&Arc<NamespaceClassBinding>>,
    ) -> Simulation<'n> {
        let values = class_of(namespace).map(|class| ValueCheck {
            version: self.version(class, namespace, binding.map(Arc::as_ref)),
            guarded: self.environment.settings.guarded.clone(),
            teams: self.teams.clone(),
        });
        Simulation::new(self.situation(namespace, binding), namespace, self.environment.roles.clone(), values)
    }

    /// The labels and annotations of a [labelled](Self::labelled) namespace that look mistyped.
    pub(crate) fn slips(&self, namespace: &WatchedNamespace) -> Vec<Slip> {
        let Some(class) = class_of(namespace) else { return Vec::new() };
        if !self.is_in_scope(namespace) {
            return Vec::new();
        }
        self.keys().slips(class, namespace, &self.environment.settings.guarded)
    }

    /// The keys of a namespace that nothing reads, apart from the mistyped keys.
    pub(crate) fn unread_keys(&self, namespace: &WatchedNamespace) -> Vec<Variable> {
        let Some(class) = class_of(namespace) else { return Vec::new() };
        if !self.is_in_scope(namespace) {
            return Vec::new();
        }
        self.keys().unread(class, namespace, &self.environment.settings.guarded)
    }

    pub(crate) fn keys(&self) -> &ReadKeys {
        self.keys.get_or_init(|| ReadKeys::of(&self.catalog))
    }

    /// The bad values of a namespace, and the elements of its lists that are left out.
    pub(crate) fn bad_values(
        &self,
        namespace: &WatchedNamespace,
        binding: Option<&NamespaceClassBinding>,
    ) -> Vec<BadValue> {
        let version = class_of(namespace).map(|class| self.version(class, namespace, binding));
        let Some(class) = version.as_ref().and_then(Version::class) else { return Vec::new() };
        let variables = self.variables(namespace, class);
        [class.bad_values(&variables), class.left_out_elements(&variables, &self.environment.settings.guarded)].concat()
    }

    /// The warnings about a class as a whole, such as a value that nothing reads.
    pub(crate) fn warnings(&self, name: &str) -> Vec<String> {
        let class = self.catalog.get(name).and_then(|class| self.catalog.parsed(&class).compiled.ok());
        let findings = class.iter().flat_map(|class| class.findings());
        let warnings = findings.filter(|finding| !finding.is_error() && finding.item.is_none());
        warnings.map(|warning| format!("NamespaceClass {name}: {warning}")).collect()
    }
}

/// Whether the namespaces of a class may have an earlier revision: during a rollout, or while the latest one is
/// refused.
pub(super) fn is_behind(class: &DynamicObject) -> bool {
    ClassStatus::of(class).is_some_and(|status| {
        let is_refused =
            get_condition(&status.conditions, conditions::ACCEPTED).is_some_and(|accepted| accepted.status == "False");
        status.rollout.is_some() || (is_refused && status.revision.is_some())
    })
}

/// The budgets of the homes among these namespaces. A later version of a namespace replaces an earlier one.
pub(crate) fn budgets<'n>(namespaces: impl IntoIterator<Item = &'n WatchedNamespace>) -> BTreeMap<String, String> {
    let mut budgets = BTreeMap::new();
    for namespace in namespaces {
        match namespace.annotations().get(BUDGET_ANNOTATION) {
            Some(budget) => budgets.insert(namespace.name_any(), budget.clone()),
            None => budgets.remove(&namespace.name_any()),
        };
    }
    budgets
}

/// The namespace with another class label.
pub(crate) fn with_class(namespace: &WatchedNamespace, class: &str) -> WatchedNamespace {
    let mut namespace = namespace.clone();
    namespace.labels_mut().insert(CLASS_LABEL.to_owned(), class.to_owned());
    namespace
}
