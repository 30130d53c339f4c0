//! The scope on the real control plane: which namespaces are managed, with one or two controllers.

mod burst;
mod client;
mod first_list;
mod instances;
mod moving;
mod reload;
