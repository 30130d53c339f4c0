//! Reads `?timeout=` of the API server, which is how long it waits for the response.

use std::time::Duration;

/// The part of the timeout that is reserved for sending the response: one of this many.
const WAY_BACK: u32 = 20;

/// The timeout in the query, without the reserved part. The API server sends whole seconds, at most 30, such as `10s`.
/// `None` if it is missing or something else.
pub(super) fn asked(query: Option<&str>) -> Option<Duration> {
    let value = query?.split('&').find_map(|pair| pair.strip_prefix("timeout="))?;
    let asked = Duration::from_secs(value.strip_suffix('s')?.parse().ok()?);
    (!asked.is_zero()).then(|| asked.saturating_sub(asked / WAY_BACK))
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
