//! What a home may have, and what its namespaces use (class.md C113).
//!
//! A *home* is a namespace in which a team may claim further namespaces, its *members*. It has two kinds of limits:
//!
//! ```yaml
//! labels:
//!   claims.nsclass.io/preview: "5"        # a count: at most five namespaces of the class preview
//! annotations:
//!   nsclass.io/budget: cpu=8,memory=16Gi  # a budget: the most that their quotas may add up to
//! ```

use std::collections::BTreeMap;

use kube::ResourceExt;
use nsclass_shared::{
    api::Assessment,
    names::{BUDGET_ANNOTATION, CLAIMS_PREFIX},
    scope::WatchedNamespace,
    text::{counted, few},
};
use serde_json::{Value, json};

use super::{
    ClaimReason, Home, Rules,
    amounts::{self, Amounts, written},
    member::finalizers_note,
};
use crate::catalog::class_of;

/// The limits of a home and their use.
#[derive(Clone, Debug)]
pub struct Usage {
    /// How many namespaces of each class it may have. `None` if the label is not a number.
    pub limits: BTreeMap<String, Option<u32>>,
    /// Its budget, which is empty if it has none, or why it cannot be read.
    pub budget: Result<Amounts, String>,
    members: Vec<Member>,
}

/// A namespace that counts.
#[derive(Clone, Debug)]
struct Member {
    name: String,
    /// Why the list of claims does not show it.
    remark: &'static str,
    /// The class that it counts for. Nothing stands for all classes.
    class: Option<String>,
    cost: Amounts,
}

impl Member {
    fn counts_for(&self, class: &str) -> bool {
        self.class.as_ref().is_none_or(|own| own == class)
    }
}

impl Usage {
    /// Adds up the namespaces of a home.
    pub fn of(home: &Home, rules: Rules<'_>) -> Self {
        let labels = home.namespace.iter().flat_map(ResourceExt::labels);
        let limits = labels
            .filter_map(|(key, value)| Some((key.strip_prefix(CLAIMS_PREFIX)?.to_owned(), value.parse().ok())))
            .collect();

        let budget = home.namespace.as_ref().and_then(|namespace| namespace.annotations().get(BUDGET_ANNOTATION));
        let budget = budget.map_or(Ok(Amounts::new()), |text| amounts::budget(text));
        let budget =
            budget.map_err(|why| format!("the annotation {BUDGET_ANNOTATION} of the home cannot be read: {why}"));

        let mut usage = Self { limits, budget, members: Vec::new() };
        for (name, namespace) in &home.members {
            let remark = match (&namespace.metadata.deletion_timestamp, home.claims.get(name)) {
                (Some(_), _) => " (being deleted)",
                (None, None) => " (no claim)",
                (None, Some(_)) => "",
            };
            usage.members.push(Member { remark, ..usage.member(home, namespace, rules) });
        }
        usage.members.sort_by_key(|member| member.remark.is_empty());
        usage
    }

    /// A namespace that an admin gave a class without a count still counts for the class of its claim, or else for all.
    fn member(&self, home: &Home, namespace: &WatchedNamespace, rules: Rules<'_>) -> Member {
        let name = namespace.name_any();
        let cost =
            if self.budgeted().next().is_some() { amounts::cost(home, namespace, rules) } else { Amounts::new() };
        let class = class_of(namespace).filter(|class| self.limits.contains_key(*class));
        let class = class.or(home.claims.get(&name).map(|claim| &*claim.spec.class_name)).map(str::to_owned);
        Member { name, remark: "", class, cost }
    }

    /// A line for each resource of which the namespaces have more than the budget.
    pub fn over_budget(&self) -> Vec<String> {
        let over = self.budgeted().filter(|(resource, budget)| self.used(resource).is_ok_and(|used| used > *budget));
        over.map(|(resource, budget)| self.describe_resource(resource, budget)).collect()
    }

    /// A line for each class with more namespaces than its count.
    pub fn over_count(&self) -> Vec<String> {
        let over = self.limits.iter().filter(|(class, limit)| limit.is_some_and(|limit| self.count(class) > limit));
        over.map(|(class, _)| self.describe_class(class)).collect()
    }

    /// A line for each resource of the budget that a namespace is not known to be limited in.
    pub fn unknown(&self) -> Vec<String> {
        self.budgeted().filter_map(|(resource, _)| self.used(resource).err()).collect()
    }

    /// The resources of the budget with their amounts.
    pub fn budgeted(&self) -> impl Iterator<Item = (&str, i128)> {
        self.budget.iter().flatten().map(|(resource, amount)| (resource.as_str(), *amount))
    }

    /// How many namespaces have this class.
    pub fn count(&self, class: &str) -> u32 {
        self.members.iter().map(|member| u32::from(member.counts_for(class))).sum()
    }

    /// How much of a resource the namespaces have together.
    ///
    /// # Errors
    /// The cost of one of them is unknown.
    pub fn used(&self, resource: &str) -> Result<i128, String> {
        let mut sum = 0_i128;
        for member in &self.members {
            let Some(cost) = member.cost.get(resource) else {
                return Err(format!("namespace {} has no accepted class that limits {resource}", member.name));
            };
            sum = sum.saturating_add(*cost);
        }
        Ok(sum)
    }

    /// Counts a new namespace if it fits.
    pub(super) fn add(
        &mut self,
        home: &Home,
        namespace: &WatchedNamespace,
        rules: Rules<'_>,
    ) -> Result<(), Assessment> {
        let unknown = |why: &str| ClaimReason::BudgetUnknown.because(format!("{why}; ask an admin to correct that"));
        let over = |what: String| {
            let stuck = home
                .finalizers
                .keys()
                .next()
                .map(|name| format!("; {name} is being deleted{}", finalizers_note(home, name)));
            let remedy = make_room(&home.name);
            ClaimReason::OverBudget.because(format!("{what}{}; {remedy}", stuck.unwrap_or_default()))
        };

        let class = class_of(namespace).unwrap_or_default();
        let limit = self.limits.get(class).copied().flatten().ok_or_else(|| unknown(&self.describe_class(class)))?;
        if let Err(why) = &self.budget {
            return Err(unknown(why));
        }
        if self.count(class) >= limit {
            return Err(over(self.describe_class(class)));
        }

        let member = self.member(home, namespace, rules);
        for (resource, budget) in self.budgeted() {
            let cost = *member.cost.get(resource).ok_or_else(|| {
                ClaimReason::NotAllowed.because(format!(
                    "the home has a budget for {resource}, but NamespaceClass {class} does not limit it; the class needs a \
                     ResourceQuota with drift: Repair, without scopes, and with only guarded variables that are not optional"
                ))
            })?;
            let used_amount = self.used(resource).map_err(|why| unknown(&why))?;
            // A budget that was lowered does not stop a namespace that needs none of it.
            if used_amount.saturating_add(cost) > budget && cost > 0 {
                return Err(over(format!("it needs {} {}", written(cost), self.describe_resource(resource, budget))));
            }
        }

        self.members.push(member);
        Ok(())
    }

    fn describe_class(&self, class: &str) -> String {
        let Some(Some(limit)) = self.limits.get(class) else {
            return format!("the label {CLAIMS_PREFIX}{class} of the home is not a number");
        };
        let members = self.used_by(|member| member.counts_for(class).then(String::new));
        format!("class {class}: {} of {} used{members}", self.count(class), counted(limit, "namespace"))
    }

    fn describe_resource(&self, resource: &str, budget: i128) -> String {
        let members = self.used_by(|member| Some(format!(" with {}", written(*member.cost.get(resource)?))));
        match self.used(resource) {
            Ok(used) => format!("{resource}: {} of {} used{members}", written(used), written(budget)),
            Err(why) => why,
        }
    }

    fn used_by(&self, share: impl Fn(&Member) -> Option<String>) -> String {
        let members = few(
            self.members
                .iter()
                .filter_map(|member| Some(format!("{}{}{}", member.name, member.remark, share(member)?))),
            6,
            ", ",
        );
        if members.is_empty() { members } else { format!(", by {members}") }
    }

    /// A line for each limit.
    pub fn lines(&self) -> Vec<String> {
        let classes = self.limits.keys().map(|class| self.describe_class(class));
        let over = [self.over_count(), self.over_budget()].concat();
        classes
            .chain(self.budgeted().map(|(resource, budget)| self.describe_resource(resource, budget)))
            .map(|line| if over.contains(&line) { format!("over the limit: {line}") } else { line })
            .chain(self.budget.clone().err())
            .collect()
    }

    /// The same for programs. What cannot be read is null.
    pub fn data(&self) -> Value {
        let classes = self.limits.iter().map(|(class, limit)| {
            let used = self.count(class);
            (class, json!({ "limit": limit, "used": used, "left": limit.map(|limit| limit.saturating_sub(used)) }))
        });
        let budget = self.budgeted().map(|(resource, limit)| {
            let used = self.used(resource).ok();
            let left = used.map(|used| written(limit.saturating_sub(used).max(0)));
            (resource, json!({ "limit": written(limit), "used": used.map(written), "left": left }))
        });
        json!({ "classes": classes.collect::<Value>(), "budget": self.budget.is_ok().then(|| budget.collect::<Value>()) })
    }
}

/// The remedy of `OverBudget`. Deleting only a claim frees nothing, because its namespace stays. The user chooses which
/// one goes.
pub(super) fn make_room(home: &str) -> String {
    format!(
        "ask an admin for more, or delete a namespace that you no longer need with: nsclass claim delete NAME -n {home}"
    )
}
