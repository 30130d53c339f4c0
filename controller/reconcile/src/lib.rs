//! The decisions of the controller. There is no I/O and no clock: the controller, `nsclass plan` and the histories supply
//! the facts, and send the requests.
//!
//! ```text
//! class:      catalog, bindings ──▶ finalizer, revisions, rollout ──▶ status of the class
//! namespace:  catalog, binding ──▶ Wanted ──▶ Situation ──▶ Intent ──▶ fate of each record ──▶ requests ──▶ binding
//! ```
//!
//! # Layers
//!
//! Each module imports only those above it in this table.
//!
//! | module | question |
//! | --- | --- |
//! | [`catalog`] | Which classes are known, and which of them does a namespace ask for? |
//! | [`object`] | How is an object named, with its manifest or its failure? |
//! | [`live`] | What does an object of the API server say: is it ours, and does it differ? How is it marked and unmarked? |
//! | [`request`] | Which requests can a pass send, and what does an error response mean? |
//! | [`write`](mod@write) | What does one write send? How does a field go that the class has dropped, and which fields of others stay? |
//! | [`inventory`] | What does a binding record about each object and field? |
//! | [`rollout`] | Which namespace gets which revision, and when is the next step taken? |
//! | [`namespace`] | What does a namespace get, why is an object deleted, and in which order? Its own page lists its layers. |
//! | [`class`] | What does the reconcile of a class write: finalizer, revisions and status? |
//! | [`claims`] | Which namespaces does a home get for its claims, and when do they expire? |
//!
//! # Glossary
//!
//! A class:
//! - An **item** is the template of an object. It can read **keys**: labels and annotations of the namespace. **Today's**
//!   keys are the current ones, and the **recorded** keys are in `status.values` of the binding.
//! - A **revision** identifies the specs of a class and its included classes. An **edit** makes a new one, and a
//!   **rollout** brings that to the namespaces in steps. The **due** revision is the one that it gives to a namespace now.
//!   A revision is **finished** once all namespaces had it, unless an **undo** took it back.
//! - A **version** is how much of a revision a namespace gets: all, only the guardrails, or nothing.
//! - **Guardrails** (`Rank::Restriction`) are network policies, quotas and limit ranges. **Grants** are roles and role
//!   bindings. The **rank** of an object is its place in the order: guardrails, plain objects, grants.
//! - A grant is **withdrawn** when the class and the guarded keys no longer give it.
//!
//! A namespace:
//! - Its **binding** names the **bound** class, and has a **record** for each managed object and field. The records of
//!   objects are the **inventory**. A record is **stale** if the class no longer has it.
//! - Its **own revision** is the one that was last applied to it. In a **switch**, it goes from one class to another.
//! - It is **protected** if it has the label `nsclass.io/protected`. Some public names use that word for the finalizer of
//!   a class, or for the objects as they were last applied.
//! - A claimed namespace inherits keys from its **home**. A key is **lagging** if that namespace is no longer a home, and
//!   has deleted or changed the key.
//!
//! An object:
//! - It is **ours** if it has our **marks**, which are labels and annotations. **Drift** is a change by another client.
//! - It is **elsewhere** if it is in another namespace than the one that has the class.
//! - A **host** is an object on which a class sets only some fields: the namespace, or its `ServiceAccount` `default`.
//! - A **field** is a part of an object. Where a binding records one, it is a field of a host, such as a label.
//! - An **exception** is an object that the annotation `nsclass.io/except` takes out of the class in one namespace.
//!
//! A pass:
//! - A **pass** is one reconcile of a namespace. It sends one **step** at a time, usually a request, and gets its **outcome**.
//! - The **basis** is the namespace with its binding and its classes. The **situation** adds all other facts. The
//!   **intent** is the purpose of the pass, such as to apply a class.
//! - The **fate** of a record says whether its object is kept, deleted, or **released**: left in place without our marks.
//!   An object is **spared** if it must stay although the namespace no longer gets it.
//! - An **obstacle** is something that a pass learns on its way, and that holds removals back.
//! - The **pace** of a class limits how fast its namespaces are emptied. A **turn** is the permission for one namespace.

pub mod catalog;
pub mod claims;
pub mod class;
pub mod inventory;
pub mod live;
pub mod namespace;
pub mod object;
pub mod request;
pub mod rollout;
#[cfg(test)]
mod testing;
pub mod write;
