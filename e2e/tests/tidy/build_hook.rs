//! `.cargo/librdkafka.sh` changes librdkafka's configure script, and no other program.

use std::{fs, process::Command};

#[test]
fn the_programs_that_configure_starts_know_their_real_directory() {
    let library = tempfile::tempdir().unwrap();
    let path = library.path().canonicalize().unwrap();
    for folder in ["mklove", "src"] {
        fs::create_dir(path.join(folder)).unwrap();
    }

    let configure = Command::new("bash")
        .args(["-c", r#"echo "$PWD"; bash -c 'echo "$PWD"'"#])
        .current_dir(&path)
        .env("BASH_ENV", crate::root().join(".cargo/librdkafka.sh"))
        .env("CARGO_PKG_NAME", "rdkafka-sys")
        .output()
        .unwrap();

    assert_eq!(
        String::from_utf8(configure.stdout).unwrap(),
        format!(".\n{}\n", path.display())
    );
}
