//! Reads the list of built files that cargo prints with `--message-format json`.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use serde_json::Value;

/// The length of the hash in the names of cargo's folders.
const HASH_DIGITS: usize = 16;

#[derive(Debug)]
pub struct Artifacts(Vec<Value>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestBinary {
    /// The name of its target: the library, the binary or the file in `tests`.
    pub target: String,
    /// The folder of its package, in which it expects to run.
    pub package: PathBuf,
    pub file: PathBuf,
}

impl Artifacts {
    pub fn parse(messages: &str) -> Self {
        // A procedural macro can print lines that are not JSON.
        let parse = |line| serde_json::from_str(line).ok();
        Self(messages.lines().filter_map(parse).collect())
    }

    pub fn test_binaries(&self) -> Vec<TestBinary> {
        self.0
            .iter()
            .filter(|message| message["profile"]["test"] == true)
            .filter_map(|message| {
                let manifest = Path::new(message["manifest_path"].as_str()?);
                Some(TestBinary {
                    target: message["target"]["name"].as_str()?.to_owned(),
                    package: manifest.parent()?.to_owned(),
                    file: message["executable"].as_str()?.into(),
                })
            })
            .collect()
    }

    /// The folders `PACKAGE/HASH` of all that was built for crates from a registry.
    pub fn third_party_folders(&self) -> BTreeSet<&str> {
        self.0
            .iter()
            .filter(|message| {
                message["package_id"]
                    .as_str()
                    .is_some_and(|id| id.starts_with("registry+"))
            })
            .flat_map(|message| {
                let files = message["filenames"].as_array().into_iter().flatten();
                files.chain([&message["out_dir"]])
            })
            .filter_map(|path| folder(path.as_str()?))
            .collect()
    }
}

/// The part `PACKAGE/HASH` of a path that contains `build/PACKAGE/HASH/out`.
fn folder(path: &str) -> Option<&str> {
    path.rmatch_indices("/out").find_map(|(end, _)| {
        let (_, folder) = path[..end].rsplit_once("/build/")?;
        let (_, hash) = folder.split_once('/')?;
        let is_hash =
            hash.len() == HASH_DIGITS && hash.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_hash.then_some(folder)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MESSAGES: &str = r#"
{"package_id":"registry+x#serde@1","profile":{"test":false},"filenames":["/t/build/serde/000000000000000a/out/build_script_build"],"executable":null}
{"package_id":"registry+x#serde@1","out_dir":"/t/build/serde/000000000000000b/out"}
{"package_id":"registry+x#serde@1","profile":{"test":false},"filenames":["/t/build/serde/000000000000000c/out/libserde-000000000000000c.rlib"],"executable":null}
a line of a macro
{"package_id":"path+file:///r/cli","manifest_path":"/r/cli/Cargo.toml","target":{"name":"hexcab","test":true},"profile":{"test":false},"filenames":["/t/hexcab"],"executable":"/t/hexcab"}
{"package_id":"path+file:///r/a b","manifest_path":"/r/a b/Cargo.toml","target":{"name":"it"},"profile":{"test":true},"filenames":["/t/build/ab/000000000000000d/out/it"],"executable":"/t/build/ab/000000000000000d/out/it"}
{"reason":"build-finished","success":true}"#;

    #[test]
    fn only_binaries_that_were_built_as_tests_are_test_binaries() {
        let expected = TestBinary {
            target: "it".to_owned(),
            package: "/r/a b".into(),
            file: "/t/build/ab/000000000000000d/out/it".into(),
        };
        assert_eq!(Artifacts::parse(MESSAGES).test_binaries(), [expected]);
    }

    #[test]
    fn a_third_party_crate_includes_its_build_script_and_the_output_of_it() {
        assert_eq!(
            Artifacts::parse(MESSAGES).third_party_folders(),
            [
                "serde/000000000000000a",
                "serde/000000000000000b",
                "serde/000000000000000c"
            ]
            .into()
        );
    }

    #[test]
    fn a_folder_is_a_package_and_a_hash_whatever_the_other_names_are() {
        assert_eq!(
            folder("/build/out/debug/build/outref/0123456789abcdef/out/outref.d"),
            Some("outref/0123456789abcdef")
        );
        assert_eq!(folder("/t/hexcab"), None);
        assert_eq!(folder("/t/build/serde/0123456789abcdeg/out"), None);
    }
}
