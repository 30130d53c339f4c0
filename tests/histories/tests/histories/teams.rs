//! Histories of one namespace whose teams are edited, deleted and late, and that moves between them (C153, C154).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_histories::{
    Law, Suite, Verdict, check_premises,
    model::{CLASS, Item},
    operator::Operator,
    play_random,
    server::Server,
};
use nsclass_needs::size;
use nsclass_shared::{
    api::{Host, get_condition},
    class::parse::team::{Absence, Team, Teams},
    names::TEAM_LABEL,
};
use proptest::{prelude::*, sample::select};
use serde_json::{Value, json};

const NAMESPACE: &str = "n1";
const TEAMS: [&str; 2] = ["heron", "crane"];
/// Each input with its default, and with other values.
const INPUTS: [(&str, &[&str]); 5] = [
    ("cpu", &["2", "4", "8"]),
    ("groups", &["platform", "a", "a,b", "b,c", ""]),
    ("lead", &["nobody", "x", "y"]),
    ("role", &["view", "edit"]),
    ("isolated", &["true", "false"]),
];

fn class(edition: u8) -> Value {
    let groups = json!({ "nsclass.io/for-each": ".Inputs.groups", "kind": "Group", "name": "{{ .Item }}" });
    let grant = |name: &str, role: &str, subjects: Value| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name },
            "roleRef": { "kind": "ClusterRole", "name": role }, "subjects": subjects,
        })
    };
    json!({
        "inputs": {
            "cpu": { "type": "quantity", "default": 2 },
            "groups": { "type": "list", "default": ["platform"] },
            "lead": { "default": "nobody" },
            "role": { "enum": ["view", "edit"], "default": "view" },
            "isolated": { "type": "boolean", "default": true },
        },
        "resources": [
            {
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                "metadata": { "name": "deny", "annotations": { "nsclass.io/when": ".Inputs.isolated=true" } },
            },
            {
                "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" },
                "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}", "pods": edition } },
            },
            grant("crew", "view", json!([groups])),
            grant("team", "{{ .Inputs.role }}", json!([groups, { "kind": "User", "name": "{{ .Inputs.lead }}" }])),
        ],
    })
}

type Values = BTreeMap<&'static str, &'static str>;

#[derive(Clone, Debug)]
enum Event {
    Write(&'static str, Values),
    Delete(&'static str),
    Join(Option<&'static str>),
    OwnKey(&'static str, Option<&'static str>),
    EditClass,
    LoseBinding,
}

fn event() -> impl Strategy<Value = Event> {
    let value = || select(&INPUTS[..]).prop_flat_map(|(input, values)| (Just(input), select(values)));
    let values = prop::collection::vec(value(), 0..6).prop_map(Values::from_iter);
    prop_oneof![
        5 => (select(&TEAMS[..]), values).prop_map(|(team, values)| Event::Write(team, values)),
        2 => select(&TEAMS[..]).prop_map(Event::Delete),
        4 => prop::option::weighted(0.85, select(&TEAMS[..])).prop_map(Event::Join),
        4 => (value(), prop::bool::weighted(0.6)).prop_map(|((input, value), is_set)| Event::OwnKey(input, is_set.then_some(value))),
        1 => Just(Event::EditClass),
        1 => Just(Event::LoseBinding),
    ]
}

#[derive(Clone)]
struct World {
    operator: Operator,
    teams: BTreeMap<&'static str, Values>,
    team: Option<&'static str>,
    own: Values,
    edition: u8,
}

impl World {
    fn new(team: Option<&'static str>) -> Self {
        let mut world =
            Self { operator: Operator::new(), teams: BTreeMap::new(), team, own: Values::new(), edition: 0 };
        world.server().create_namespace(&json!({ CLASS: "one" }));
        world.play(&Event::Join(team), None);
        world
    }

    fn server(&mut self) -> &mut Server {
        self.operator.servers.get_mut(NAMESPACE).unwrap()
    }

    fn patch(&mut self, metadata: &Value) {
        self.server().patch(&Host::Namespace.identity(NAMESPACE), &json!({ "metadata": metadata }));
    }

    /// With `cut`, the leader is killed after so many requests.
    fn play(&mut self, event: &Event, cut: Option<usize>) {
        match *event {
            Event::Write(team, ref values) => drop(self.teams.insert(team, values.clone())),
            Event::Delete(team) => drop(self.teams.remove(team)),
            Event::Join(team) => {
                self.team = team;
                self.patch(&json!({ "labels": { TEAM_LABEL: team } }));
            }
            Event::OwnKey(input, value) => {
                self.own.remove(input);
                self.own.extend(value.map(|value| (input, value)));
                self.patch(&json!({ "annotations": { format!("var.nsclass.io/{input}"): value } }));
            }
            Event::EditClass => self.edition += 1,
            Event::LoseBinding => {
                self.operator.change_leader();
                self.server().binding = None;
                self.server().objects.values_mut().for_each(|object| object.is_restored = true);
            }
        }

        let operator = &mut self.operator;
        let team = |(name, values): (&&str, &Values)| Team::new((*name).to_owned(), json!(values).as_object().unwrap());
        operator.teams = Teams::new(self.teams.iter().map(team), Absence::DoesNotExist);
        operator.classes.write("one", class(self.edition), operator.now);
        if let Some(requests) = cut {
            operator.reconcile_namespace(NAMESPACE, requests, None);
            operator.change_leader();
        }
        for _ in 0..3 {
            operator.reconcile_class("one", &operator.scope());
            operator.reconcile_namespace(NAMESPACE, usize::MAX, None);
        }
    }

    /// The value that the manual gives an input, unless it depends on a missing team.
    fn value(&self, input: &str) -> Option<&'static str> {
        if let Some(own) = self.own.get(input) {
            return Some(own);
        }
        let of_team = match self.team {
            Some(team) => self.teams.get(team)?.get(input).copied(),
            None => None,
        };
        of_team.or(INPUTS.iter().find(|(name, _)| *name == input).map(|(_, values)| values[0]))
    }

    fn groups(&self) -> Option<BTreeSet<&str>> {
        Some(self.value("groups")?.split(',').filter(|group| !group.is_empty()).collect())
    }

    fn object(&self, item: Item) -> &Value {
        let object = self.operator.servers[NAMESPACE].objects.get(&item.identity(NAMESPACE));
        object.map_or(&Value::Null, |object| &object.json)
    }

    fn subjects(&self, grant: Item, kind: &str) -> BTreeSet<&str> {
        let subjects = self.object(grant)["subjects"].as_array().into_iter().flatten();
        subjects.filter(|subject| subject["kind"] == kind).filter_map(|subject| subject["name"].as_str()).collect()
    }

    fn has_all_values(&self) -> bool {
        [Item::Crew, Item::Grant].iter().all(|grant| Some(self.subjects(*grant, "Group")) == self.groups())
            && self.subjects(Item::Grant, "User") == self.value("lead").into_iter().collect()
            && self.object(Item::Grant)["roleRef"]["name"].as_str() == self.value("role")
            && self.object(Item::Quota)["spec"]["hard"] == json!({ "cpu": self.value("cpu"), "pods": self.edition })
            && self.object(Item::Policy).is_null() == (self.value("isolated") == Some("false"))
    }

    fn reason(&self) -> &str {
        &get_condition(&self.operator.servers[NAMESPACE].status().unwrap().conditions, "Ready").unwrap().reason
    }
}

fn laws(before: &World, after: &World) -> [Verdict; 7] {
    let is_unknown = |input: &str| after.value(input).is_none();
    let lacks_team = INPUTS.iter().any(|(input, _)| is_unknown(input));
    let is_same = |item: Item, field: &str| before.object(item)[field] == after.object(item)[field];
    let gains = |kind: &str| !after.subjects(Item::Grant, kind).is_subset(&before.subjects(Item::Grant, kind));
    let recorded = &after.operator.servers[NAMESPACE].status().unwrap().values;
    [
        (Law::TeamGivesItsValues, !lacks_team, after.reason() == "BindingRecorded" && after.has_all_values()),
        (
            Law::MissingTeamIsNamed,
            lacks_team,
            after.reason() == "TeamNotFound" && recorded.values().all(|value| !value.contains("unknown")),
        ),
        (
            Law::MissingTeamKeepsGuardrails,
            is_unknown("cpu") && is_unknown("isolated"),
            is_same(Item::Quota, "spec") && is_same(Item::Policy, "kind"),
        ),
        (Law::MissingTeamKeepsList, is_unknown("groups"), is_same(Item::Crew, "subjects")),
        (
            Law::MissingTeamTakesNoRole,
            lacks_team && before.own == after.own,
            is_same(Item::Grant, "subjects") && is_same(Item::Grant, "roleRef"),
        ),
        (
            Law::MissingTeamAddsNobody,
            ["groups", "lead", "role"].into_iter().any(is_unknown),
            !gains("Group") && !gains("User"),
        ),
        (
            Law::OwnKeyCountsWithoutTeam,
            lacks_team && !is_unknown("groups") && !before.object(Item::Crew).is_null(),
            Some(after.subjects(Item::Crew, "Group")) == after.groups(),
        ),
    ]
}

#[test]
fn c153_c154_a_namespace_follows_its_team_and_loses_nothing_without_it_in_every_history() {
    let events = prop::collection::vec((event(), prop::option::weighted(0.2, 0..8_usize)), 0..14);
    let starts = [World::new(None), World::new(Some(TEAMS[0]))];
    play_random(size(60, 400), &(0..starts.len(), events), |(start, events)| {
        let mut world = starts[start].clone();
        for (event, cut) in events {
            let before = world.clone();
            world.play(&event, cut);
            for (law, premise, conclusion) in laws(&before, &world) {
                law.assert(format_args!("{event:?}"), premise, conclusion);
            }
        }
    });
    check_premises(Suite::Teams);
}

#[test]
fn c154_an_own_list_ends_access_in_a_role_binding_that_also_reads_the_missing_team() {
    let mut world = World::new(Some("heron"));
    let values = [("groups", "a,b"), ("lead", "x"), ("role", "edit")].into();
    for event in [Event::Write("heron", values), Event::Delete("heron"), Event::OwnKey("groups", Some("b,c"))] {
        world.play(&event, None);
    }

    assert_eq!(
        [world.subjects(Item::Grant, "Group"), world.subjects(Item::Grant, "User")],
        [["b"].into(), ["x"].into()]
    );
}
