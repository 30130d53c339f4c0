//! Drift on the real control plane: changes by others are repaired, reported or ignored, as the class says.

mod events;
mod exact;
mod failing;
mod healing;
mod hidden;
mod kinds;
mod reported;
mod restart;
