//! Checks what the authors of rules may read (folders.md F58), when a rule starts and periodically afterwards. A rule
//! never reads more than its author may, whatever the controller may read.

use std::{
    cell::RefCell,
    collections::{HashMap, HashSet},
    time::Duration,
};

use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use kube::{Api, Client, api::PostParams};
use tokio::time::{Instant, timeout};

use crate::spec::{
    access::{Question, VERBS},
    world::{Access, May},
};

/// How long a granted access is cached. If it is revoked, this is noticed after this time, or when the rule starts
/// again.
const ALLOWED_TTL: Duration = Duration::from_mins(5);
/// How long a denied access is cached. After it is granted, the rule starts within this time.
const DENIED_TTL: Duration = Duration::from_secs(10);
/// The deadline for one access check.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The cached access checks.
#[derive(Debug, Default)]
pub(crate) struct Readers {
    answers: HashMap<Question, (May, Instant)>,
    /// The checks in progress.
    asking: HashSet<Question>,
}

/// The cached answers for one reconcile. Records which ones are used.
pub(crate) struct Answers<'a> {
    readers: &'a Readers,
    used: RefCell<HashSet<Question>>,
}

impl Readers {
    /// Returns the cached answers for one reconcile.
    pub fn answers(&self) -> Answers<'_> {
        Answers { readers: self, used: RefCell::default() }
    }

    /// Returns the checks to run after a reconcile that used these: those without an answer, and those whose answer has
    /// expired. Unused answers are removed, so that a rule that starts again is checked again.
    pub fn due(&mut self, used: HashSet<Question>, now: Instant) -> Vec<Question> {
        self.answers.retain(|question, _| used.contains(question));
        let is_due = |question: &Question| {
            let is_valid = self.answers.get(question).is_some_and(|(_, until)| now < *until);
            !is_valid && !self.asking.contains(question)
        };
        let due: Vec<Question> = used.into_iter().filter(is_due).collect();
        self.asking.extend(due.iter().cloned());
        due
    }

    /// Stores an answer. If the check failed, the previous answer is kept until the next check.
    pub fn answered(&mut self, question: Question, answer: Result<May, String>, now: Instant) {
        self.asking.remove(&question);
        match answer {
            Ok(may) => {
                let ttl = if may == May::Yes { ALLOWED_TTL } else { DENIED_TTL };
                self.answers.insert(question, (may, now + ttl));
            }
            Err(error) => {
                tracing::warn!(user = question.author.user, kind = %question.kind, error, "could not check what the author of a rule may read; retrying");
            }
        }
    }
}

impl Answers<'_> {
    /// The checks that this reconcile needed.
    pub fn used(self) -> HashSet<Question> {
        self.used.into_inner()
    }
}

impl Access for Answers<'_> {
    fn may(&self, question: &Question) -> May {
        self.used.borrow_mut().insert(question.clone());
        self.readers.answers.get(question).map_or(May::Unknown, |(may, _)| may.clone())
    }
}

/// Checks the access with one `SubjectAccessReview` for each verb.
///
/// # Errors
/// If one of the reviews fails. Then the access is unknown.
pub(crate) async fn ask(client: Client, question: &Question) -> Result<May, String> {
    let reviews: Api<SubjectAccessReview> = Api::all(client);
    let ask = async |verb: &'static str| {
        let review = SubjectAccessReview { spec: question.review(verb), ..SubjectAccessReview::default() };
        let answer = reviews.create(&PostParams::default(), &review).await.map_err(|error| error.to_string())?;
        let status = answer.status.ok_or("the SubjectAccessReview has no status")?;
        Ok::<_, String>((!status.allowed).then_some(verb))
    };
    let all = futures::future::try_join_all(VERBS.map(ask));
    let lacks = timeout(TIMEOUT, all).await.map_err(|_| "the API server did not answer in time".to_owned())??;
    let lacks: Vec<&'static str> = lacks.into_iter().flatten().collect();
    Ok(if lacks.is_empty() { May::Yes } else { May::No(lacks) })
}

#[cfg(test)]
mod tests {
    use nsclass_shared::{api::Author, identity::GroupResource};

    use super::*;

    fn question(resource: &str) -> Question {
        Question {
            author: Author { user: "jane".to_owned(), groups: vec![] },
            kind: GroupResource { group: String::new(), resource: resource.to_owned() },
            namespace: Some("pay".to_owned()),
        }
    }

    fn reconcile(readers: &mut Readers, resources: &[&str], now: Instant) -> (Vec<May>, usize) {
        let answers = readers.answers();
        let said = resources.iter().map(|resource| answers.may(&question(resource))).collect();
        let used = answers.used();
        (said, readers.due(used, now).len())
    }

    #[test]
    fn f58_access_is_checked_once_and_again_when_the_answer_expires_or_the_rule_restarts() {
        let mut readers = Readers::default();
        let now = Instant::now();
        assert_eq!(reconcile(&mut readers, &["secrets"], now), (vec![May::Unknown], 1));
        assert_eq!(reconcile(&mut readers, &["secrets"], now), (vec![May::Unknown], 0), "the check is in progress");
        readers.answered(question("secrets"), Err("no route".to_owned()), now);
        assert_eq!(reconcile(&mut readers, &["secrets"], now).1, 1);
        readers.answered(question("secrets"), Ok(May::Yes), now);
        assert_eq!(reconcile(&mut readers, &["secrets"], now), (vec![May::Yes], 0));
        // Expired: checked again. The old answer is used until the new one arrives.
        let later = now + ALLOWED_TTL;
        assert_eq!(reconcile(&mut readers, &["secrets"], later), (vec![May::Yes], 1));
        readers.answered(question("secrets"), Ok(May::No(vec!["list"])), later);
        assert_eq!(reconcile(&mut readers, &["secrets"], later), (vec![May::No(vec!["list"])], 0));
        // Denied access is checked again sooner.
        assert_eq!(reconcile(&mut readers, &["secrets"], later + DENIED_TTL).1, 1);
        readers.answered(question("secrets"), Ok(May::No(vec!["list"])), later);
        // The rule did not exist during one reconcile.
        assert_eq!(reconcile(&mut readers, &[], later), (vec![], 0));
        assert_eq!(reconcile(&mut readers, &["secrets"], later), (vec![May::Unknown], 1));
    }
}
