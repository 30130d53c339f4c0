//! Lets requests share the answers of the API server for a few seconds, also while these are pending.

use std::{collections::HashMap, sync::Mutex, time::Duration};

use futures::{
    FutureExt,
    future::{BoxFuture, Shared},
};
use nsclass_shared::mutex::lock;
use tokio::time::{Instant, timeout};

/// How old an answer can be. A warning can be wrong for so long after a change of rights.
const LIFETIME: Duration = Duration::from_secs(5);

/// `None` if the request has failed.
type Answer = Shared<BoxFuture<'static, Option<bool>>>;

/// The answers to recent questions. They all expire together, so their number needs no other limit.
#[derive(Default)]
pub(super) struct SharedAnswers(Mutex<Option<Recent>>);

struct Recent {
    since: Instant,
    by_question: HashMap<String, Answer>,
}

impl SharedAnswers {
    /// The recent answer to this question, or else the result of `ask`.
    pub(super) fn get(&self, question: String, ask: impl Future<Output = Option<bool>> + Send + 'static) -> Answer {
        let mut recent = lock(&self.0);
        recent.take_if(|recent| recent.since.elapsed() >= LIFETIME);
        let recent = recent.get_or_insert_with(|| Recent { since: Instant::now(), by_question: HashMap::new() });

        let answer = recent.by_question.entry(question).or_insert_with(|| {
            // A task of its own goes on if the first request that waits for it gives up.
            let task = tokio::spawn(timeout(LIFETIME, ask));
            async { task.await.ok()?.ok()? }.boxed().shared()
        });
        answer.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a27_an_answer_is_shared_until_it_expires() {
        let answers = SharedAnswers::default();
        let ask = |question: &str, answer: bool| answers.get(question.to_owned(), async move { Some(answer) });

        let pending = ask("get pods", false);
        assert_eq!(ask("get pods", true).await, Some(false));
        assert_eq!(pending.await, Some(false));
        assert_eq!(ask("list pods", true).await, Some(true));

        lock(&answers.0).as_mut().unwrap().since -= LIFETIME;
        assert_eq!(ask("get pods", true).await, Some(true));
    }
}
