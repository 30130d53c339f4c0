//! Control planes that the tests of a suite share, and what the tests set up on them once.
//!
//! An idle control plane takes a few percent of a core. So one that no test uses any more is stopped, with all that runs on it. If another
//! test of the suite comes later, it gets a new one: the order of tests changes only their time.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, Weak};
use std::thread;
use std::time::Duration;

use anyhow::{Result, anyhow};
use nsclass_shared::mutex::lock;
use tokio::sync::OnceCell;

use super::{ControlPlane, Options};

/// How long an unused control plane waits for another test of its suite.
const LINGER: Duration = Duration::from_secs(45);

/// A value that the first caller makes, or the error of that attempt.
type Once<T> = OnceCell<Result<T, String>>;

/// The results of [`ControlPlane::once`], by name.
pub(super) type Fixtures = Mutex<BTreeMap<&'static str, Arc<Once<Arc<dyn Any + Send + Sync>>>>>;

/// The control plane of a suite. It is leaked, so that tests can borrow it; dropping this stops its processes.
#[derive(Default)]
struct Suite(Once<&'static ControlPlane>);

impl Drop for Suite {
    fn drop(&mut self) {
        let Some(Ok(plane)) = self.0.get() else { return };
        lock(&plane.fixtures).clear();
        for process in plane.processes() {
            // If this fails, the janitor still has it on its list. A drop cannot return an error.
            let _ = process.kill();
        }
    }
}

impl ControlPlane {
    /// The control plane that all tests of a suite share; the first caller starts it. It runs at least until the calling thread ends, and
    /// each test has a thread of its own. So do not keep it in a static, and use [`ControlPlane::once`] for what belongs to it.
    ///
    /// # Errors
    /// As [`ControlPlane::start`]; every caller gets the first one's error.
    pub async fn shared(suite: &'static str) -> Result<&'static Self> {
        let suite = hold(suite)?;
        let start = async || Ok(&*Box::leak(Box::new(Self::start(Options::default()).await?)));
        get_or_make(&suite.0, start).await
    }

    /// Sets something up once for each `name`, such as an operator. The result is kept as long as the control plane runs.
    ///
    /// # Errors
    /// Every caller gets the error of the first one's `set_up`.
    pub async fn once<T: Any + Send + Sync>(
        &self,
        name: &'static str,
        set_up: impl AsyncFnOnce() -> Result<T>,
    ) -> Result<Arc<T>> {
        let cell = Arc::clone(lock(&self.fixtures).entry(name).or_default());
        let fixture = get_or_make(&cell, async || Ok(Arc::new(set_up().await?) as Arc<dyn Any + Send + Sync>)).await?;
        fixture.downcast().map_err(|_| anyhow!("{name} was set up with another type"))
    }
}

async fn get_or_make<T: Clone>(cell: &Once<T>, make: impl AsyncFnOnce() -> Result<T>) -> Result<T> {
    let result = cell.get_or_init(async || make().await.map_err(|error| format!("{error:#}"))).await;
    result.clone().map_err(|error| anyhow!(error))
}

/// The suite of this name. It is kept until [`LINGER`] after the end of the calling thread.
fn hold(name: &'static str) -> Result<Arc<Suite>> {
    static SUITES: Mutex<BTreeMap<&str, Weak<Suite>>> = Mutex::new(BTreeMap::new());
    thread_local! {
        /// These channels close when the thread ends.
        static ALIVE: RefCell<Vec<Sender<()>>> = const { RefCell::new(Vec::new()) };
    }
    let mut suites = lock(&SUITES);
    let suite = suites.get(name).and_then(Weak::upgrade).unwrap_or_default();
    suites.insert(name, Arc::downgrade(&suite));
    let (alive, ended) = channel();
    ALIVE.with_borrow_mut(|channels| channels.push(alive));
    let held = Arc::clone(&suite);
    thread::Builder::new().spawn(move || {
        let _ = ended.recv();
        thread::sleep(LINGER);
        drop(held);
    })?;
    Ok(suite)
}
