//! Reads `?timeout=` of the API server, which is how long it waits for the response.

use std::time::Duration;

/// The timeout divided by this number is reserved for sending the response.
const RESERVE_DIVISOR: u32 = 20;

/// The timeout in the query, without the reserved part. The API server sends whole seconds, at most 30, such as `10s`.
/// `None` if the timeout is missing, is zero, or has another format.
pub(super) fn asked(query: Option<&str>) -> Option<Duration> {
    let value = query?.split('&').find_map(|pair| pair.strip_prefix("timeout="))?;
    let asked = Duration::from_secs(value.strip_suffix('s')?.parse().ok()?);
    if asked.is_zero() {
        return None;
    }
    let reserved = asked / RESERVE_DIVISOR;
    Some(asked.saturating_sub(reserved))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a12_the_timeout_is_whole_seconds() {
        let millis = |query| asked(Some(query)).map(|asked| asked.as_millis());
        assert_eq!(millis("timeout=10s"), Some(9_500));
        assert_eq!(millis("x=y&timeout=3s"), Some(2_850));
        for useless in ["", "timeout=", "timeout=soon", "timeout=0s", "timeout=-1s", "timeout=500ms"] {
            assert_eq!(millis(useless), None, "{useless}");
        }
        assert_eq!(asked(None), None);
    }
}
