//! An object follows its class, whatever has happened to it before (class.md C148).

mod law;
mod objects;
mod others;
