//! The webhook with several replicas.

mod replicas;
