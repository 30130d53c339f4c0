//! Flags for a control plane with a node: pods reach the API server, and the API server reaches the kubelet.

use super::{components::Components, options::NodeNetwork};

impl NodeNetwork {
    pub(super) fn controller_manager_flags(&self) -> Vec<String> {
        vec![format!("--cluster-cidr={}", self.pods), "--allocate-node-cidrs".to_owned()]
    }
}

impl Components {
    /// If a flag occurs twice, the later one counts.
    pub(super) fn node_flags(&self, network: &NodeNetwork) -> Vec<String> {
        vec![
            "--bind-address=0.0.0.0".to_owned(),
            format!("--advertise-address={}", network.node),
            "--endpoint-reconciler-type=lease".to_owned(),
            // This flag can occur several times.
            "--authorization-mode=Node".to_owned(),
            format!("--kubelet-client-certificate={}", self.pki.admin.certificate.display()),
            format!("--kubelet-client-key={}", self.pki.admin.key.display()),
            // Nothing resolves the node's name.
            "--kubelet-preferred-address-types=InternalIP".to_owned(),
        ]
    }
}
