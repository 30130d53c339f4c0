//! What a pass begins with. All of it is read before the first request.

pub(crate) mod basis;
pub(crate) mod exceptions;
pub(crate) mod intent;
pub(crate) mod observed;
pub(crate) mod own;
pub(crate) mod rebuild;
pub(crate) mod rendering;
pub(crate) mod situation;
mod undone;
pub(crate) mod version;
pub(crate) mod wanted;
