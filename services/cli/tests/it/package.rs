//! Packs the tests' binary as `./dev package` does. `./dev package-test` installs the result.

use std::{fs, io::ErrorKind, process::Command};

use hexcab_testkit::documentation::repository;

fn output_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// This also holds if the compiler has its own libgcc, which is in no package.
#[test]
fn the_debian_package_depends_on_the_libraries_of_the_distribution() {
    let tool = Command::new("dpkg-shlibdeps").arg("--version").output();
    if tool.is_err_and(|error| error.kind() == ErrorKind::NotFound) {
        return hexcab_fixtures::skip("dpkg-dev is not installed");
    }
    let folder = tempfile::tempdir().unwrap();
    let tree = folder.path().join("tree");
    for path in ["bin", "share/doc/hexcab"] {
        fs::create_dir_all(tree.join(path)).unwrap();
    }
    fs::copy(env!("CARGO_BIN_EXE_hexcab"), tree.join("bin/hexcab")).unwrap();
    let printed = output_of(Command::new("dpkg").arg("--print-architecture"));
    let architecture = printed.trim();

    output_of(
        Command::new(repository().join("infra/package/deb"))
            .arg(&tree)
            .args([architecture, "1"])
            .arg(folder.path())
            .env("HEXCAB_MAINTAINER", "hexcab <hexcab@example.com>")
            .env("HEXCAB_PACKAGE_FAST", "1")
            .env("SOURCE_DATE_EPOCH", "0"),
    );

    let package = folder.path().join(format!("hexcab_1_{architecture}.deb"));
    let depends = output_of(
        Command::new("dpkg-deb")
            .arg("--field")
            .arg(package)
            .arg("Depends"),
    );
    for library in ["libc6 (", "libgcc-s1 (", "libssl3"] {
        assert!(depends.contains(library), "{library} is not in {depends}");
    }
}
