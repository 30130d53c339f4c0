//! Lists what an audit needs. Only the namespaces must be readable: any other failure makes something unknown.

use std::collections::{BTreeSet, HashMap};

use anyhow::{Context, Result, ensure};
use futures::future::join_all;
use k8s_openapi::api::{
    core::v1::{LimitRange, Namespace, ResourceQuota},
    networking::v1::NetworkPolicy,
    rbac::v1::RoleBinding,
};
use kube::{
    Api, Client, Resource, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ObjectList, Request},
    discovery::{ApiCapabilities, ApiGroup, Discovery, Scope},
};
use nsclass_runtime::{GetIfExists, sentence};
use nsclass_shared::{api::NamespaceClassBinding, scope::WatchedNamespace, text::first_few};

use super::management::{Binding, Management};
use crate::{
    guardrails::traffic::policy::is_other_policy,
    leader::{Leadership, leadership},
    pages,
    posture::objects::{Listed, LiveObjects, Object, OtherKind},
    preview::reader::{Operator, Reader},
};

const NOT_INSTALLED: &str = "the operator is not installed. To see the class that your tenants have in common, \
                             run nsclass import namespaces -l SELECTOR";
const OTHER_KINDS: &str = "other kinds of network policies";

/// By default, all namespaces.
#[derive(Default)]
pub(crate) struct Selection<'a> {
    pub(crate) names: &'a [String],
    pub(crate) labels: &'a str,
    /// Whether to list the LimitRanges and role bindings too.
    pub(crate) with_details: bool,
}

impl Selection<'_> {
    /// A single namespace needs no right in the other namespaces.
    pub(super) fn only(&self) -> Option<&str> {
        if let [name] = self.names { Some(name) } else { None }
    }
}

pub(super) async fn namespaces(client: &Client, selection: &Selection<'_>) -> Result<Vec<WatchedNamespace>> {
    ensure!(selection.names.iter().all(|name| !name.is_empty()), "the name of a namespace cannot be empty");
    let api = Api::<Namespace>::all(client.clone());
    if let Some(name) = selection.only() {
        let found = api.get_metadata_if_exists(name).await.context("cannot read the namespace")?;
        return Ok(vec![found.with_context(|| format!("there is no namespace {name}"))?]);
    }

    let listed = pages::served(async |page| api.list_metadata(&page.labels(selection.labels)).await).await;
    let is_forbidden = matches!(&listed, Err(kube::Error::Api(status)) if status.code == 403);
    let advice = if is_forbidden { " (to audit only your own, run nsclass audit NAMESPACE)" } else { "" };
    let mut namespaces = listed.with_context(|| format!("cannot list namespaces{advice}"))?;
    if !selection.names.is_empty() {
        let mut missing: BTreeSet<&String> = selection.names.iter().collect();
        namespaces.retain(|namespace| missing.remove(&namespace.name_any()));
        ensure!(missing.is_empty(), "there is no namespace {}", first_few(missing, ", "));
    }
    Ok(namespaces)
}

/// Lists objects in all namespaces, or in `only` one.
pub(super) struct Lists<'a> {
    client: &'a Client,
    only: Option<&'a str>,
    /// The error is a note for the user.
    served: Result<Vec<(ApiResource, ApiCapabilities)>, String>,
}

impl<'a> Lists<'a> {
    pub(super) async fn new(client: &'a Client, only: Option<&'a str>) -> Self {
        let discovery = Discovery::new(client.clone()).run_aggregated().await;
        let served = match discovery {
            // Every cluster has named groups. A server without aggregated discovery seems to have none.
            Ok(found) if found.groups().all(|group| group.name().is_empty()) => Err(format!(
                "{OTHER_KINDS} are unknown: discovery shows no API group; the audit needs Kubernetes 1.33 or later"
            )),
            Ok(found) => Ok(found.groups().flat_map(resources_of).collect()),
            Err(error) => Err(cannot_list(OTHER_KINDS, &error)),
        };
        Self { client, only, served }
    }

    pub(super) async fn objects(&self, with_details: bool) -> LiveObjects {
        let mut objects = LiveObjects::default();
        let mut wanted = vec![
            (ApiResource::erase::<NetworkPolicy>(&()), &mut objects.policies),
            (ApiResource::erase::<ResourceQuota>(&()), &mut objects.quotas),
        ];
        if with_details {
            wanted.push((ApiResource::erase::<LimitRange>(&()), &mut objects.limit_ranges));
            wanted.push((ApiResource::erase::<RoleBinding>(&()), &mut objects.role_bindings));
        }

        let answers = join_all(wanted.iter().map(|(resource, _)| self.list(resource, self.only))).await;
        for ((resource, listed), answer) in wanted.into_iter().zip(answers) {
            match answer {
                Ok(items) => *listed = Listed::new(items),
                Err(error) => objects.notes.push(cannot_list(&resource.plural, &error)),
            }
        }

        objects.other_kinds = self.other_kinds(&mut objects.notes).await;
        objects
    }

    async fn other_kinds(&self, notes: &mut Vec<String>) -> Vec<OtherKind> {
        let served = match &self.served {
            Ok(served) => served,
            Err(note) => {
                notes.push(note.clone());
                let name = OTHER_KINDS.to_owned();
                return vec![OtherKind { name, is_only_for_egress: false, is_listed: false, namespaces: None }];
            }
        };

        let mut kinds = Vec::new();
        for (resource, capabilities) in served {
            if !is_other_policy(&resource.group, &resource.kind) {
                continue;
            }

            let name = format!("{}.{}", resource.plural, resource.group);
            let is_namespaced = capabilities.scope == Scope::Namespaced;
            let answer = self.list(resource, if is_namespaced { self.only } else { None }).await;
            let is_listed = answer.is_ok();
            let namespaces = match answer {
                Ok(items) if is_namespaced || items.is_empty() => {
                    Some(items.into_iter().map(|object| object.metadata.namespace).collect())
                }
                Ok(_) => {
                    notes.push(format!("the cluster has {name}, which are not evaluated and can apply anywhere"));
                    None
                }
                Err(error) => {
                    notes.push(cannot_list(&name, &error));
                    None
                }
            };
            kinds.push(OtherKind {
                name,
                is_only_for_egress: resource.kind.starts_with("Egress"),
                is_listed,
                namespaces,
            });
        }

        // Discovery has no fixed order.
        kinds.sort_by(|one, other| one.name.cmp(&other.name));
        notes.sort();
        kinds
    }

    async fn list(&self, resource: &ApiResource, namespace: Option<&str>) -> kube::Result<Vec<Object>> {
        let request = Request::new(DynamicObject::url_path(resource, namespace));
        pages::served(async |page| self.client.request(request.list(&page).map_err(kube::Error::BuildRequest)?).await)
            .await
    }

    pub(super) async fn management(&self, operator: &Operator) -> Result<Management> {
        let resource = ApiResource::erase::<NamespaceClassBinding>(&());
        let is_binding = |other: &ApiResource| other.group == resource.group && other.kind == resource.kind;
        let is_absent = self.served.as_ref().is_ok_and(|served| !served.iter().any(|(other, _)| is_binding(other)));

        let mut reader = Reader::new(self.client.clone());
        let settings = if is_absent && operator.config.is_none() {
            operator.installation.defaults().settings()?
        } else {
            reader.settings(operator).await?
        };
        // The reader has a note exactly if it only assumes these settings.
        let mut notes = reader.notes;
        let knows_scope = notes.is_empty();
        if is_absent {
            let notes = vec![NOT_INSTALLED.to_owned()];
            return Ok(Management {
                settings,
                is_absent,
                knows_scope,
                bindings: Some(HashMap::new()),
                has_leader: Some(false),
                notes,
            });
        }

        let installation = &operator.installation;
        let bindings = self.bindings(&resource, &installation.instance).await;
        let bindings = bindings.map_err(|error| notes.push(cannot_list(&resource.plural, &error))).ok();

        let (has_leader, note) = match leadership(self.client, installation).await {
            Ok(Leadership::Held) => (Some(true), None),
            Ok(Leadership::Lapsed(note)) => (Some(false), Some(note)),
            Ok(Leadership::NoLease) => {
                let home = &installation.operator_namespace;
                (Some(false), Some(format!("no controller leads in {home}; check --operator-namespace and --instance")))
            }
            Err(error) => (None, Some(format!("it is unknown whether a controller leads: {}", sentence(&error)))),
        };
        notes.extend(note);
        Ok(Management { settings, is_absent, knows_scope, bindings, has_leader, notes })
    }

    /// Each page is reduced at once, because inventories are large.
    async fn bindings(&self, resource: &ApiResource, instance: &str) -> kube::Result<HashMap<String, Binding>> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), resource);
        let reduce = |object: DynamicObject| (object.name_any(), Binding::of(object, instance));
        if let Some(name) = self.only {
            return Ok(api.get_if_exists(name).await?.into_iter().map(reduce).collect());
        }

        let listed = pages::served(async |page| {
            let ObjectList { types, metadata, items } = api.list(&page).await?;
            Ok(ObjectList { types, metadata, items: items.into_iter().map(reduce).collect() })
        });
        Ok(listed.await?.into_iter().collect())
    }
}

/// Calico can serve its policies without CRDs, from an API server of its own. While that is down, discovery can show
/// the group without kinds. One of them is then listed all the same, so that the failure shows.
fn resources_of(group: &ApiGroup) -> Vec<(ApiResource, ApiCapabilities)> {
    let mut resources = group.resources_by_stability();
    if resources.is_empty() && group.name() == "projectcalico.org" {
        let kind = GroupVersionKind::gvk(group.name(), group.preferred_version_or_latest(), "GlobalNetworkPolicy");
        let capabilities = ApiCapabilities { scope: Scope::Cluster, subresources: Vec::new(), operations: Vec::new() };
        resources.push((ApiResource::from_gvk(&kind), capabilities));
    }
    resources
}

fn cannot_list(what: &str, error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) if status.code == 403 => format!("{what} are unknown: you may not read them"),
        _ => format!("{what} are unknown: {}", sentence(error)),
    }
}
