//! Random edits of a Deployment, with an admission that adds elements and replaces values.

use std::collections::BTreeMap;

use proptest::prelude::*;
use serde_json::{Value, json};

use super::{
    rules::{object, owned},
    world::{FLUX, World, manager},
};

#[derive(Clone, Copy, Debug)]
enum Event {
    /// As `kubectl set env`, it reaches every container.
    SetEnv,
    SetImage,
    SetImageOfSidecar,
    EditInjectedVariable,
    Scale,
    Restart,
}

const EVENTS: [Event; 6] = [
    Event::SetEnv,
    Event::SetImage,
    Event::SetImageOfSidecar,
    Event::EditInjectedVariable,
    Event::Scale,
    Event::Restart,
];

/// What a person has set since Flux applied the folder. Admission adds a sidecar, an init container and a variable.
#[derive(Clone, Default)]
struct Edits {
    values: BTreeMap<&'static str, usize>,
    has_mirror: bool,
}

fn element(name: &str) -> String {
    format!("k:{}", json!({ "name": name }))
}

fn pod(replicas: Value, spec: &Value, prefix: &str) -> Value {
    let mut all = json!({ format!("{prefix}template"): { format!("{prefix}spec"): spec } });
    if !replicas.is_null() {
        all[format!("{prefix}replicas")] = replicas;
    }
    all
}

impl Edits {
    fn value(&self, name: &str) -> usize {
        self.values.get(name).copied().unwrap_or(2)
    }

    /// What the folder says if it has these edits.
    fn document(&self) -> Value {
        let mut web = json!({ "name": "web", "image": format!("shop/checkout:{}", self.value("image")) });
        if let Some(level) = self.values.get("level") {
            web["env"] = json!([{ "name": "LEVEL", "value": level.to_string() }]);
        }
        object("Deployment", &pod(json!(self.value("replicas")), &json!({ "containers": [web] }), ""))
    }

    fn live(&self) -> Value {
        let mut live = self.document();
        let spec = &mut live["spec"]["template"]["spec"];
        let mut web = spec["containers"][0].take();
        let mut sidecar = web.clone();
        sidecar["name"] = json!("proxy");
        sidecar["image"] = json!(format!("proxy:{}", self.value("sidecar")));
        let injected = json!({ "name": "INJECTED", "value": self.value("injected").to_string() });
        web["env"] = [injected].into_iter().chain(web["env"].get(0).cloned()).collect();
        if self.has_mirror {
            web["image"] = json!(format!("mirror/{}", web["image"].as_str().unwrap()));
        }
        *spec = json!({ "containers": [web, sidecar], "initContainers": [sidecar] });
        owned(live, &[self.fields_of(FLUX), self.fields_of("kubectl-edit")])
    }

    /// As in Kubernetes, no manager gets what admission adds, and a replaced value stays with its manager.
    fn fields_of(&self, name: &str) -> Value {
        let is_person = name != FLUX;
        let owns = |value: &str| self.values.contains_key(value) == is_person;
        let web = element("web");
        let proxy = element("proxy");
        let mut spec = json!({ "f:hostname": {} });
        if !is_person {
            spec["f:containers"][&web] = json!({ ".": {}, "f:name": {} });
        }
        if owns("image") {
            spec["f:containers"][&web]["f:image"] = json!({});
        }
        if is_person && owns("injected") {
            spec["f:containers"][&web]["f:env"][element("INJECTED")]["f:value"] = json!({});
        }
        for (list, container) in [("f:containers", &web), ("f:containers", &proxy), ("f:initContainers", &proxy)] {
            if is_person && owns("level") {
                spec[list][container]["f:env"][element("LEVEL")] = json!({ ".": {}, "f:name": {}, "f:value": {} });
            }
            if is_person && owns("sidecar") && *container == proxy {
                spec[list][container]["f:image"] = json!({});
            }
        }
        manager(name, 1, &json!({ "f:spec": pod(if owns("replicas") { json!({}) } else { Value::Null }, &spec, "f:") }))
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn f37_f63_git_gets_what_people_set_and_nothing_of_admission(has_mirror: bool, events in prop::collection::vec(prop::sample::select(&EVENTS[..]), 1..9)) {
        let mut edits = Edits { has_mirror, ..Edits::default() };
        let mut world = World::new(&[edits.document()]);
        let mut written = edits.clone();
        world.put(&edits.live());
        for (event, number) in events.into_iter().zip(3..) {
            let (value, touches_injected) = match event {
                Event::SetEnv => ("level", true),
                Event::SetImage => ("image", false),
                Event::SetImageOfSidecar => ("sidecar", true),
                Event::EditInjectedVariable => ("injected", true),
                Event::Scale => ("replicas", false),
                Event::Restart => { world.restart(); continue }
            };
            edits.values.insert(value, number);
            world.notes.clear();
            world.put(&edits.live());
            let is_conflict = has_mirror && edits.values.contains_key("image");
            if !is_conflict || value == "replicas" {
                written.values.insert(value, number);
            }
            prop_assert_eq!(&world.git["web"], &written.document());
            let said = world.conflicts();
            if is_conflict {
                prop_assert!(said.contains("Admission may replace it") && !said.contains("secret") && !said.contains("checkout"), "{said}");
            } else {
                prop_assert_eq!(said, "");
                prop_assert_eq!(world.notes.concat().contains("admission has added"), touches_injected, "{:?}", world.notes);
            }
        }
        // Once the image is as it was applied, the changes that waited for it are written.
        if has_mirror {
            edits.values.remove("image");
            world.put(&edits.live());
            prop_assert_eq!((&world.git["web"], &*world.conflicts()), (&edits.document(), ""));
        }
    }
}
