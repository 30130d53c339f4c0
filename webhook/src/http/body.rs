//! Reads a body with a limit for its size and for the memory of all bodies.

use axum::body::{Body, Bytes, HttpBody};
use bytes::BytesMut;
use http_body_util::BodyExt;

use super::memory::{Bodies, Reservation};
use crate::failure::Failure;

/// A complete body.
#[derive(Debug)]
pub(super) struct CompleteBody<'a> {
    pub(super) bytes: Bytes,
    /// Releases the memory when the bytes are no longer needed.
    _reservation: Option<Reservation<'a>>,
}

/// Reads the whole body, at most `limit` bytes.
///
/// # Errors
/// When the body is too large or incomplete, or when memory is needed for other bodies.
pub(super) async fn read<'a>(body: &mut Body, limit: usize, bodies: &'a Bodies) -> Result<CompleteBody<'a>, Failure> {
    let declared = body.size_hint().exact();
    let too_large = || Failure::TooLarge { limit, declared };
    if declared.is_some_and(|declared| declared > limit as u64) {
        return Err(too_large());
    }

    let Some(first) = next_chunk(body).await? else {
        return Ok(CompleteBody { bytes: Bytes::new(), _reservation: None });
    };
    if Some(first.len() as u64) == declared {
        // The usual case: the body arrived with the header.
        let reservation = bodies.reserve_complete(first.len())?;
        return Ok(CompleteBody { bytes: first, _reservation: Some(reservation) });
    }

    // The body arrives in chunks. `displaced` completes if other bodies take its memory in the meantime.
    let (mut reservation, mut displaced) = bodies.reserve_partial(first.len())?;
    // Allocate the whole buffer now. Untouched memory costs nothing, and growing would need two buffers for a while.
    let capacity = declared.and_then(|declared| usize::try_from(declared).ok()).unwrap_or(limit);
    let mut bytes = BytesMut::with_capacity(capacity);
    bytes.extend_from_slice(&first);
    loop {
        let chunk = tokio::select! {
            chunk = next_chunk(body) => chunk?,
            _ = &mut displaced => return Err(Failure::Overloaded),
        };
        let Some(chunk) = chunk else { break };
        if bytes.len() + chunk.len() > limit {
            return Err(too_large());
        }
        reservation.grow(chunk.len())?;
        bytes.extend_from_slice(&chunk);
    }

    reservation.mark_complete();
    Ok(CompleteBody { bytes: bytes.freeze(), _reservation: Some(reservation) })
}

/// The next bytes of the body, or `None` at its end. Skips frames without data, such as trailers.
async fn next_chunk(body: &mut Body) -> Result<Option<Bytes>, Failure> {
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|_| Failure::BodyBroken)?;
        if let Ok(bytes) = frame.into_data() {
            return Ok(Some(bytes));
        }
    }
    Ok(None)
}
