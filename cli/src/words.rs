//! Reads arguments as kubectl does: durations, and names with their kind.

use std::time::Duration;

use jiff::SignedDuration;

/// The short names of built-in kinds and of our own.
const SHORT_NAMES: &str = "cj=CronJob cm=ConfigMap crd=CustomResourceDefinition crds=CustomResourceDefinition deploy=Deployment \
    ds=DaemonSet ep=Endpoints hpa=HorizontalPodAutoscaler ing=Ingress limits=LimitRange netpol=NetworkPolicy no=Node \
    ns=Namespace nsc=NamespaceClass nscb=NamespaceClassBinding pc=PriorityClass pdb=PodDisruptionBudget po=Pod \
    pv=PersistentVolume pvc=PersistentVolumeClaim quota=ResourceQuota rc=ReplicationController rs=ReplicaSet \
    sa=ServiceAccount sc=StorageClass sts=StatefulSet svc=Service";

/// Plain seconds, or a number with units.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let with_units = || text.parse::<SignedDuration>().ok()?.try_into().ok();
    text.parse()
        .ok()
        .map(Duration::from_secs)
        .or_else(with_units)
        .ok_or_else(|| "write seconds, or a duration such as 90s, 5m or 1h30m".to_owned())
}

/// Whether a word such as `netpol`, `NetworkPolicy` or `networkpolicies.networking.k8s.io` means a kind.
pub(crate) fn means(word: &str, [group, kind, resource]: [&str; 3]) -> bool {
    let word = word.to_ascii_lowercase();
    let (name, rest) = word.split_once('.').unwrap_or((&word, ""));
    let is_group = group.starts_with(rest) || rest.split_once('.').is_some_and(|(_version, rest)| rest == group);
    let is_short = SHORT_NAMES.split(' ').any(|pair| pair.split_once('=') == Some((name, kind)));
    is_group && (is_short || kind.eq_ignore_ascii_case(name) || resource == name)
}

/// The name of a class, also as `nsc/NAME`.
pub(crate) fn class(text: &str) -> Result<String, String> {
    name(text, ["nsclass.io", "NamespaceClass", "namespaceclasses"])
}

/// The name of a namespace, also as `ns/NAME` or `nscb/NAME`.
pub(crate) fn namespace(text: &str) -> Result<String, String> {
    name(text, ["nsclass.io", "NamespaceClassBinding", "namespaceclassbindings"])
        .or_else(|_| name(text, ["", "Namespace", "namespaces"]))
}

pub(crate) fn name(text: &str, kind: [&str; 3]) -> Result<String, String> {
    let name = text.split_once('/').filter(|(word, _)| means(word, kind)).map_or(text, |(_, name)| name);
    // The name becomes part of a URL.
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    if is_name { Ok(name.to_owned()) } else { Err(format!("this is not the name of a {}", kind[1])) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units_or_are_seconds() {
        let millis = ["90", "0", "5m", "1h30m", "500ms", "1.5s"].map(|text| duration(text).unwrap().as_millis());
        assert_eq!(millis, [90_000, 0, 300_000, 5_400_000, 500, 1500]);
        assert!(["", "-5s", "soon"].iter().all(|text| duration(text).is_err()));
    }

    #[test]
    fn names_can_have_their_kind() {
        for text in
            ["a", "nsc/a", "NamespaceClass/a", "namespaceclass.nsclass.io/a", "namespaceclasses.v1alpha1.nsclass.io/a"]
        {
            assert_eq!(class(text).as_deref(), Ok("a"));
        }
        assert!(["cm/a", "nsc.example.com/a", "a?b"].iter().all(|text| class(text).is_err()));
    }
}
