//! Sums up what existing namespaces lose through a change: traffic, roles and protection (class.md C133).

use nsclass_shared::text::first_few;

use super::{Permissions, Report, summary};
use crate::commands::plan::findings::{access::Direction, network};

/// Fills in `permissions`, `losses` and `losses_not_checked` from the other parts of a report.
pub(crate) fn sum_up(report: &mut Report) {
    for (shift, namespaces) in &report.protection.permissions {
        report.permissions.push(Permissions { shift: shift.clone(), namespaces: namespaces.iter().cloned().collect() });
    }

    let mut losses: Vec<String> = report.network.iter().filter_map(network::Finding::loss).map(str::to_owned).collect();
    losses.extend(summary::fallen_levels(report));
    let lost_roles = report.access.iter().filter(|access| access.shift.change == Direction::Loses);
    losses.extend(lost_roles.map(|access| summary::shift(access, str::to_owned)));
    losses.extend(summary::lost_on_resume(report, str::to_owned));
    let lost_permissions = report.permissions.iter().filter(|entry| entry.shift.change == Direction::Loses);
    losses.extend(lost_permissions.map(|entry| summary::permissions(entry, str::to_owned)));
    losses.extend(summary::lost_limits(report));
    let orders = report.wrong_orders.iter().filter(|order| order.is_loss);
    losses.extend(orders.map(|order| summary::wrong_order(report, order)));
    losses.extend(report.exceptions.losses());
    report.losses = losses;

    report.losses_not_checked.clone_from(&report.network_not_checked);
    for (cause, namespaces) in report.protection.gaps.iter().chain(&report.protection.unreadable_limits) {
        let places = if namespaces.is_empty() { "the cluster".to_owned() } else { first_few(namespaces, ", ") };
        let gap = format!("lost roles, limits and levels are not checked in {places}: {cause}");
        report.notes.push(gap.clone());
        report.losses_not_checked.push(gap);
    }
}
