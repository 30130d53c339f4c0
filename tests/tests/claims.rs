//! Teams claim namespaces. The controller and the teams have only the rights of the chart.

mod overrides;
mod pipeline;
mod teams;
mod together;
