//! Shows whether the API server accepts a watch. Its stream cannot, because a watch that works can have no events.

use kube::{Client, client::Body};

/// Wraps a client. After each answer, `note` gets whether the request was a watch, and the status code.
pub fn noting_answers(client: Client, note: impl Fn(bool, u16) + Clone + Send + 'static) -> Client {
    let namespace = client.default_namespace().to_owned();
    let service = tower::service_fn(move |request: http::Request<Body>| {
        let client = client.clone();
        let note = note.clone();
        async move {
            let is_watch = request.uri().query().unwrap_or_default().split('&').any(|pair| pair == "watch=true");
            let answer = client.send(request).await?;
            note(is_watch, answer.status().as_u16());
            Ok::<_, kube::Error>(answer)
        }
    });
    Client::new(service, namespace)
}
