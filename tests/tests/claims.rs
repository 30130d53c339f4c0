//! Teams claim namespaces. The controller and the teams have only the rights of the chart.

mod guards;
mod life;
mod pipeline;
mod together;
