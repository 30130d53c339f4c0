//! The identity of this process in leader election.

/// The host name (in a pod, the pod's name) and a random number, so that a restarted process has a new identity.
pub fn identity() -> String {
    let system = rustix::system::uname();
    let host = system.nodename().to_str().unwrap_or("unknown-host");
    let random = fastrand::u64(..);
    format!("{host}_{random:016x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s41_two_processes_on_one_host_have_different_identities() {
        let a = identity();
        let b = identity();
        assert_ne!(a, b);
        assert_eq!(a.rsplit_once('_').map(|(host, _)| host), b.rsplit_once('_').map(|(host, _)| host));
    }
}
