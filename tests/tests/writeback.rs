//! Write-back: live objects are written to folders in Git (docs/promises/folders.md F50 to F60).

mod folders;
mod repositories;
mod untouched;
