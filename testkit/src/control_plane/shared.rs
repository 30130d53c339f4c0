//! Control planes that the tests of a suite share, and what the tests set up on them once.
//!
//! A suite takes its control plane from the pool. When no test uses it any more, all that runs on it is stopped, and it goes back. If
//! another test of the suite comes later, it gets an empty one: the order of tests changes only their time.

use std::{
    any::Any,
    cell::RefCell,
    collections::BTreeMap,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicUsize, Ordering},
        mpsc::{Sender, channel},
    },
    thread,
    time::{Duration, Instant},
};

use anyhow::{Result, anyhow};
use nsclass_shared::mutex::lock;
use tokio::sync::OnceCell;

use super::{ControlPlane, Exclusive, slots::SLOTS};
use crate::crashes::{self, Watched};

/// How long an unused control plane waits for another test of its suite.
const LINGER: Duration = Duration::from_secs(45);

/// How long it waits if other tests need its slot.
const SHORT_LINGER: Duration = Duration::from_secs(3);

/// After so many tests, a suite goes on with an empty control plane. Their namespaces stay, and make each request slower.
const MAX_TESTS: usize = 60;

/// A value that the first caller makes, or the error of that attempt.
type Once<T> = OnceCell<Result<T, String>>;

/// The results of [`ControlPlane::once`], by name.
pub(super) type Fixtures = Mutex<BTreeMap<&'static str, Arc<Once<Fixture>>>>;

/// A result of [`ControlPlane::once`], and the programs that run for it.
type Fixture = (Arc<dyn Any + Send + Sync>, Vec<Watched>);

/// A suite that a test uses, with a channel that closes when the thread of the test ends.
type Held = (Arc<Suite>, Sender<()>);

/// The control plane of a suite, and how many tests have used it.
#[derive(Default)]
struct Suite {
    control_plane: OnceCell<Exclusive>,
    tests: AtomicUsize,
}

impl ControlPlane {
    /// The control plane that all tests of a suite share; it is empty for the first caller. The suite keeps it at least until the calling thread ends, and
    /// each test has a thread of its own. So do not keep it in a static, and use [`ControlPlane::once`] for what belongs to it.
    ///
    /// # Errors
    /// As [`ControlPlane::exclusive`]. Only this caller gets the error, and the next caller tries again.
    pub async fn shared(suite: &'static str) -> Result<&'static Self> {
        let suite = hold(suite)?;
        Ok(suite.control_plane.get_or_try_init(Self::exclusive_without_crds).await?.leaked())
    }

    /// Sets something up once for each `name`, such as an operator. The result is kept as long as the suite has the control plane.
    ///
    /// # Errors
    /// Every caller gets the error of the first one's `set_up`.
    pub async fn once<T: Any + Send + Sync>(
        &self,
        name: &'static str,
        set_up: impl AsyncFnOnce() -> Result<T>,
    ) -> Result<Arc<T>> {
        let cell = Arc::clone(lock(&self.fixtures).entry(name).or_default());
        let make = async || {
            let (made, programs) = crashes::started_by(set_up()).await;
            Ok((Arc::new(made?) as Arc<dyn Any + Send + Sync>, programs))
        };
        let (fixture, programs) = get_or_make(&cell, make).await?;
        crashes::share(&programs);
        fixture.downcast().map_err(|_| anyhow!("{name} was set up with another type"))
    }
}

async fn get_or_make<T: Clone>(cell: &Once<T>, make: impl AsyncFnOnce() -> Result<T>) -> Result<T> {
    let result = cell.get_or_init(async || make().await.map_err(|error| format!("{error:#}"))).await;
    result.clone().map_err(|error| anyhow!(error))
}

/// The suite of this name. It is kept for a while after the end of the calling thread.
fn hold(name: &'static str) -> Result<Arc<Suite>> {
    static SUITES: Mutex<BTreeMap<&str, Weak<Suite>>> = Mutex::new(BTreeMap::new());
    thread_local! {
        static HELD: RefCell<BTreeMap<&'static str, Held>> = const { RefCell::new(BTreeMap::new()) };
    }
    if let Some(suite) = HELD.with_borrow(|held| held.get(name).map(|(suite, _)| Arc::clone(suite))) {
        return Ok(suite);
    }

    let mut suites = lock(&SUITES);
    let suite = suites.get(name).and_then(Weak::upgrade).filter(|suite| !suite.is_full()).unwrap_or_default();
    suite.tests.fetch_add(1, Ordering::Relaxed);
    suites.insert(name, Arc::downgrade(&suite));

    let (alive, ended) = channel();
    HELD.with_borrow_mut(|held| held.insert(name, (Arc::clone(&suite), alive)));
    let lingering = Arc::clone(&suite);
    thread::Builder::new().spawn(move || {
        let _ = ended.recv();
        lingering.linger();
    })?;
    Ok(suite)
}

impl Suite {
    fn is_full(&self) -> bool {
        self.tests.load(Ordering::Relaxed) >= MAX_TESTS
    }

    fn linger(&self) {
        let start = Instant::now();
        thread::sleep(SHORT_LINGER);
        while start.elapsed() < LINGER && !SLOTS.has_waiting_test() && !self.is_full() {
            thread::sleep(Duration::from_millis(500));
        }
    }
}
