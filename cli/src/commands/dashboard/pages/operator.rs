//! The state of the operator, at the top of a page.

use maud::{Markup, html};

use super::{
    super::operator::{Health, Processes, UNDO_RELEASE},
    parts::{command, icon},
};

/// The overview always has it. Other pages have it while a process is down.
pub(super) fn operator(processes: &Processes, is_overview: bool) -> Markup {
    let rows = [
        (
            "Controller",
            &processes.controller,
            "Nothing is applied or repaired, and the states below can be out of date.",
        ),
        ("Webhook", &processes.webhook, "By default, classes cannot be changed meanwhile."),
    ];
    let is_down = rows.iter().any(|(_, health, _)| matches!(health, Health::Down(_)));

    html! {
        @if is_overview || is_down {
            section #operator aria-label="Operator" {
                ul.rows.facts {
                    @for (name, health, effect) in rows {
                        li.row {
                            @match health {
                                Health::Up(text) => { (icon("ready")) strong { (name) } span.soft { (text) } },
                                Health::Down(text) => { (icon("failing")) strong { (name) } span { (text) ". " (effect) } },
                                Health::Unknown(why) => { (icon("unknown")) strong { (name) } span.soft { "unknown: " (why) } },
                            }
                        }
                    }
                }
                @if processes.is_released {
                    (command(UNDO_RELEASE))
                } @else if is_down {
                    p.soft { "To find the cause:" }
                    (command("nsclass check"))
                }
            }
        }
    }
}
