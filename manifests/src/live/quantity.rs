//! Compares quantities such as `2000m` and `2` by value.

use serde_json::Value;

/// The suffixes and their factors, as mantissa and power of ten.
const SUFFIXES: [(&str, i128, i32); 16] = [
    ("Ki", 1 << 10, 0),
    ("Mi", 1 << 20, 0),
    ("Gi", 1 << 30, 0),
    ("Ti", 1 << 40, 0),
    ("Pi", 1 << 50, 0),
    ("Ei", 1 << 60, 0),
    ("n", 1, -9),
    ("u", 1, -6),
    ("m", 1, -3),
    ("k", 1, 3),
    ("M", 1, 6),
    ("G", 1, 9),
    ("T", 1, 12),
    ("P", 1, 15),
    ("E", 1, 18),
    ("", 1, 0),
];

/// Replaces a quantity, or those in a mapping, with the document's if they are equal.
pub(super) fn keep_form(live: &mut Value, own: &Value) {
    match (live, own) {
        (Value::Object(live), Value::Object(own)) => {
            for (key, live) in live {
                if let Some(own) = own.get(key) {
                    keep_form(live, own);
                }
            }
        }
        (live, own) => {
            if nanos(own).is_some_and(|value| nanos(live) == Some(value)) {
                *live = own.clone();
            }
        }
    }
}

/// The value of a quantity in billionths, which is the precision of the API server. `None` if it is not a quantity, or
/// too large.
pub fn nanos(value: &Value) -> Option<i128> {
    let text = match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => return None,
    };
    let (number, factor, power) =
        SUFFIXES.iter().find_map(|(suffix, factor, power)| Some((text.strip_suffix(suffix)?, *factor, *power)))?;
    let (number, exponent) = match number.split_once(['e', 'E']) {
        Some((number, exponent)) => (number, i32::from(exponent.parse::<i16>().ok()?)),
        None => (number, 0),
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
    let power = 9 + power + exponent - i32::try_from(fraction.len()).ok()?;
    let scale = 10_i128.checked_pow(power.unsigned_abs())?;
    let value = digits.checked_mul(factor)?;
    if power < 0 { (value % scale == 0).then_some(value / scale) } else { value.checked_mul(scale) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{keep_form, nanos};

    #[test]
    fn f37_equal_quantities_keep_the_form_of_the_document() {
        for (own, live) in [
            (json!("2000m"), json!("2")),
            (json!(2), json!("2")),
            (json!(0.5), json!("500m")),
            (json!("1024Mi"), json!("1Gi")),
            (json!("1.5Gi"), json!("1536Mi")),
            (json!("1e3"), json!("1k")),
            (json!("1E"), json!("1000P")),
        ] {
            let mut kept = live.clone();
            keep_form(&mut kept, &own);
            assert_eq!(kept, own, "{live}");
        }
        let mut changed = json!({"cpu": "2", "memory": "1Gi"});
        keep_form(&mut changed, &json!({"cpu": "1000m", "memory": "1024Mi"}));
        assert_eq!(changed, json!({"cpu": "2", "memory": "1024Mi"}));
        assert_eq!([json!("a"), json!("1x"), json!(""), json!(true)].map(|value| nanos(&value)), [None; 4]);
    }
}
