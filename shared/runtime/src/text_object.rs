//! An object that is kept as text until it is needed.
//!
//! An object with many tiny maps needs up to a hundred times the memory of its text when it is parsed, and one page of
//! a list can contain twenty of them. Lists are therefore kept as text, and objects are parsed one at a time if they
//! are not too large.

use std::{borrow::Cow, collections::BTreeMap};

use kube::{
    Resource,
    core::{ApiResource, DynamicResourceScope, ObjectMeta},
};
use nsclass_shared::suspension::is_suspended;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, value::RawValue};

/// An object as text, with the parsed metadata that we need.
#[derive(Clone, Debug)]
pub struct TextObject {
    metadata: ObjectMeta,
    text: Box<RawValue>,
}

/// The metadata that we need of every object. All of it is written by the API server.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    name: Option<String>,
    namespace: Option<String>,
    uid: Option<String>,
    generation: Option<i64>,
    resource_version: Option<String>,
    creation_timestamp: Option<k8s_openapi::apimachinery::pkg::apis::meta::v1::Time>,
    deletion_timestamp: Option<k8s_openapi::apimachinery::pkg::apis::meta::v1::Time>,
}

/// An object with only its metadata, parsed as `M`.
#[derive(Deserialize)]
struct With<M> {
    metadata: M,
}

impl<'de> Deserialize<'de> for TextObject {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Box::<RawValue>::deserialize(deserializer)?;
        let With::<Metadata> { metadata } = serde_json::from_str(text.get()).map_err(serde::de::Error::custom)?;
        let metadata = ObjectMeta {
            name: metadata.name,
            namespace: metadata.namespace,
            uid: metadata.uid,
            generation: metadata.generation,
            resource_version: metadata.resource_version,
            creation_timestamp: metadata.creation_timestamp,
            deletion_timestamp: metadata.deletion_timestamp,
            ..ObjectMeta::default()
        };
        Ok(Self { metadata, text })
    }
}

impl TextObject {
    /// Parses the labels.
    pub fn labels(&self) -> BTreeMap<String, String> {
        #[derive(Deserialize)]
        struct Labels {
            #[serde(default)]
            labels: BTreeMap<String, String>,
        }
        serde_json::from_str::<With<Labels>>(self.text.get()).map(|object| object.metadata.labels).unwrap_or_default()
    }

    /// Whether it has the annotation `nsclass.io/suspend: "true"`.
    pub fn is_suspended(&self) -> bool {
        #[derive(Deserialize)]
        struct Annotations {
            annotations: BTreeMap<String, String>,
        }
        let object = serde_json::from_str::<With<Annotations>>(self.text.get());
        object.is_ok_and(|object| is_suspended(&object.metadata.annotations))
    }

    /// The object without `managedFields`, and their entries as text. Anybody can write anything into them.
    ///
    /// # Errors
    /// If the metadata cannot be parsed.
    pub fn split_managers(&self) -> serde_json::Result<(Cow<'_, Self>, Vec<&RawValue>)> {
        #[derive(Deserialize)]
        struct Managed<'t> {
            #[serde(borrow, rename = "managedFields")]
            all: Option<&'t RawValue>,
        }
        let text = self.text.get();
        let Some(all) = serde_json::from_str::<With<Managed<'_>>>(text)?.metadata.all.map(RawValue::get) else {
            return Ok((Cow::Borrowed(self), Vec::new()));
        };
        let start = all.as_ptr().addr() - text.as_ptr().addr();
        let rest = RawValue::from_string([&text[..start], "null", &text[start + all.len()..]].concat())?;
        Ok((
            Cow::Owned(Self { metadata: self.metadata.clone(), text: rest }),
            serde_json::from_str(all).unwrap_or_default(),
        ))
    }

    /// The top-level fields as text, by name.
    ///
    /// # Errors
    /// If this is not a JSON object.
    pub fn fields(&self) -> serde_json::Result<BTreeMap<Cow<'_, str>, &RawValue>> {
        serde_json::from_str(self.text.get())
    }

    /// Parses the whole object.
    ///
    /// # Errors
    /// If the text has a number that is out of range or invalid Unicode.
    pub fn value(&self) -> serde_json::Result<Value> {
        serde_json::from_str(self.text.get())
    }

    /// The approximate maximum memory for [`Self::value`], in bytes. Maps allocate memory for eleven entries at a time.
    pub fn weight(&self) -> usize {
        const MAP: usize = 640;
        const ENTRY: usize = 100;
        let text = self.text.get();
        let mut weight = text.len();
        let mut in_string = false;
        let mut is_escaped = false;
        for byte in text.bytes() {
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' => is_escaped = true,
                b'"' => in_string = !in_string,
                b'{' if !in_string => weight += MAP,
                b',' if !in_string => weight += ENTRY,
                _ => {}
            }
        }
        weight
    }
}

impl Resource for TextObject {
    type DynamicType = ApiResource;
    type Scope = DynamicResourceScope;

    fn kind(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.kind)
    }

    fn group(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.group)
    }

    fn version(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.version)
    }

    fn api_version(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.api_version)
    }

    fn plural(resource: &ApiResource) -> Cow<'_, str> {
        Cow::Borrowed(&resource.plural)
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}
