//! Tests of a city's folder, and of how commands find it.

use super::*;

const CONTROL: &str = "http://control.test";

#[test]
fn only_a_temporary_folder_is_deleted_unless_it_is_kept() {
    let outer = tempfile::tempdir().unwrap();
    let named = Folder::open(Some(outer.path())).unwrap();
    let temporary = Folder::open(None).unwrap();
    let path = temporary.path().to_owned();
    drop((named, temporary));
    assert!(!path.exists() && outer.path().exists());
    let kept = Folder::open(None).unwrap();
    let path = kept.path().to_owned();
    kept.keep();
    drop(kept);
    assert!(path.exists());
    std::fs::remove_dir_all(path).unwrap();
}

#[test]
fn a_cluster_has_the_clock_of_its_services() {
    let file = || CityFile {
        clock: "system".into(),
        ..CityFile::default()
    };
    for (variable, expected) in [
        (None, "system"),
        (Some(""), "system"),
        (Some("0,0,10"), "0,0,10"),
    ] {
        let city = file().with_clock(variable.map(Into::into));
        assert_eq!(city.clock, expected);
    }
}

#[test]
fn a_running_city_is_found_after_another_one_has_ended() {
    let outer = tempfile::tempdir().unwrap();
    let started = StartedCities(outer.path().join("cache/running"));
    assert!(started.last().unwrap_err().to_string().contains("--dir"));
    let city = |name: &str, control: &str| {
        let dir = outer.path().join(name);
        std::fs::create_dir(&dir).unwrap();
        let file = CityFile {
            control: control.to_owned(),
            ..CityFile::default()
        };
        let text = serde_json::to_string(&file).unwrap();
        std::fs::write(dir.join(CITY_FILE), text).unwrap();
        started.add(&dir).unwrap();
        dir
    };
    // A city without a control endpoint counts as running.
    let [first, second] = [city("first", ""), city("second", "")];
    assert_eq!(started.last().unwrap().0, second);
    started.remove(&second).unwrap();
    assert_eq!(started.last().unwrap().0, first);
    city("killed", CONTROL);
    assert_eq!(started.last().unwrap().0, first);
    started.remove(&first).unwrap();
    let problem = started.last().unwrap_err().to_string();
    assert!(problem.contains("is not running"), "{problem}");
}

#[test]
fn the_command_that_starts_a_stopped_city_is_quoted_for_a_shell() {
    let outer = tempfile::tempdir().unwrap();
    let dir = outer.path().join("Klein Pöchlarn");
    std::fs::create_dir(&dir).unwrap();
    std::fs::write(dir.join(OPTIONS_FILE), "").unwrap();
    let problem = CityFile::find(Some(&dir)).unwrap_err().to_string();
    assert!(problem.contains("`hexcab up --dir '/"), "{problem}");
    assert!(problem.ends_with("/Klein Pöchlarn'`"), "{problem}");
}

#[test]
fn a_folder_without_a_city_file_has_no_running_city() {
    let outer = tempfile::tempdir().unwrap();
    let error = CityFile::find(Some(outer.path())).unwrap_err();
    assert!(
        error.to_string().contains("no city is running in"),
        "{error:#}"
    );
}

/// Leaves the `city.json` of a killed city whose process id another process has now.
fn leave_city_file(dir: &Path) {
    let file = CityFile {
        pid: std::process::id(),
        city: "/srv/krems".to_owned(),
        control: CONTROL.to_owned(),
        options: vec!["--policy".to_owned(), "swaps".to_owned()],
        ..CityFile::default()
    };
    std::fs::write(dir.join(CITY_FILE), serde_json::to_string(&file).unwrap()).unwrap();
}

#[test]
fn a_reused_process_id_is_no_running_city() {
    let dir = tempfile::tempdir().unwrap();
    leave_city_file(dir.path());
    let problem = || CityFile::find(Some(dir.path())).unwrap_err().to_string();
    assert!(problem().contains("is not running"), "{}", problem());
    let folder = Folder::open(Some(dir.path())).unwrap();
    assert!(folder.was_interrupted());
    assert!(problem().contains("is starting"), "{}", problem());
}

#[test]
fn a_killed_city_is_not_found_while_the_next_one_starts() {
    for _ in 0..50 {
        let dir = tempfile::tempdir().unwrap();
        leave_city_file(dir.path());
        std::thread::scope(|scope| {
            let next = scope.spawn(|| Folder::open(Some(dir.path())).unwrap());
            while !next.is_finished() {
                assert!(CityFile::find(Some(dir.path())).is_err());
            }
        });
    }
}

#[tokio::test]
async fn a_folder_has_one_city_from_the_beginning_of_its_start() {
    let dir = tempfile::tempdir().unwrap();
    let first = Folder::open(Some(dir.path())).unwrap();
    let error = Folder::open(Some(dir.path())).unwrap_err().to_string();
    assert!(error.contains("already running"), "{error}");
    drop(first);
    // A process that another test is starting has a copy of the lock until it runs its program.
    hexcab_testkit::eventually(|| async { Folder::open(Some(dir.path())).ok() }).await;
}

#[test]
fn a_killed_city_without_an_options_file_keeps_its_city_and_options() {
    let dir = tempfile::tempdir().unwrap();
    leave_city_file(dir.path());
    let before = remembered_options(dir.path()).unwrap();
    assert_eq!(before.city.as_deref(), Some("/srv/krems"));
    assert_eq!(before.policy.as_deref(), Some("swaps"));
    // This start fails, and removes `city.json`.
    drop(Folder::open(Some(dir.path())).unwrap());
    assert_eq!(remembered_options(dir.path()).unwrap(), before);
}

#[test]
fn the_folder_of_another_user_is_refused_with_its_owner() {
    let dir = tempfile::tempdir().unwrap();
    let stranger = nix::unistd::Uid::from_raw(54_321);
    let error = owner::check_for(dir.path(), stranger)
        .unwrap_err()
        .to_string();
    let expected = format!(
        "{} belongs to the user {}",
        dir.path().display(),
        owner::name(dir.path())
    );
    assert!(
        error.contains(&expected) && error.contains("chown -R 54321"),
        "{error}"
    );
}
