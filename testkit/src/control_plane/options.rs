//! Options for a control plane.

use std::net::Ipv4Addr;
/// How to start a control plane; most tests use the default.
#[derive(Debug, Clone, Default)]
pub struct Options {
    pub(super) api_server_flags: Vec<String>,
    pub(super) controller_manager_flags: Vec<String>,
    pub(super) node: Option<NodeNetwork>,
}

impl Options {
    /// Adds a flag for kube-apiserver, `--name=value`; it overrides the harness's own flag.
    #[must_use]
    pub fn api_server_flag(mut self, flag: impl Into<String>) -> Self {
        self.api_server_flags.push(flag.into());
        self
    }

    /// Serves pods and a kubelet too. Needs a network namespace in which addresses other than loopback can be used.
    #[must_use]
    pub fn with_node(mut self, network: NodeNetwork) -> Self {
        self.node = Some(network);
        self
    }

    /// Adds a flag for kube-controller-manager, `--name=value`; it overrides the harness's own flag.
    #[must_use]
    pub fn controller_manager_flag(mut self, flag: impl Into<String>) -> Self {
        self.controller_manager_flags.push(flag.into());
        self
    }
}

/// The addresses of a node and its pods.
#[derive(Debug, Clone, Copy)]
pub struct NodeNetwork {
    /// The node's own address, at which the API server is reached through the Service `kubernetes`.
    pub node: Ipv4Addr,
    /// The range of the pods' addresses, in CIDR notation.
    pub pods: &'static str,
}
