//! A standby, and one takeover (scope.md S23, S40). The second tier has the other takeovers.

mod standby;
