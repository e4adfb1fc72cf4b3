//! Refuses the folder of another user, with the names of both.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use anyhow::bail;
use nix::unistd::{Uid, User};

use crate::fleet::options_file::OPTIONS_FILE;

/// Checks that this user may start a city in the folder. Root may use any folder in which no other
/// user has run a city: root's files would lock that user out.
pub(super) fn check(dir: &Path) -> anyhow::Result<()> {
    check_for(dir, Uid::effective())
}

pub(super) fn check_for(dir: &Path, user: Uid) -> anyhow::Result<()> {
    let of_city = ["keys", OPTIONS_FILE]
        .into_iter()
        .map(|name| dir.join(name))
        .find(|path| path.exists());
    let itself = (!user.is_root()).then(|| dir.to_owned());
    let is_foreign = |path: &Path| {
        path.metadata()
            .is_ok_and(|file| file.uid() != user.as_raw())
    };
    let Some(foreign) = itself
        .into_iter()
        .chain(of_city)
        .find(|path| is_foreign(path))
    else {
        return Ok(());
    };
    bail!(
        "{} belongs to the user {owner}, but hexcab runs as {me}; run it as {owner} (`sudo -u {owner} hexcab …`), \
         or take the directory over with `sudo chown -R {me}: {}`",
        foreign.display(),
        shlex::try_quote(&dir.to_string_lossy())?,
        owner = name(&foreign),
        me = user_name(user),
    )
}

/// The name of a file's owner, or of the owner of the nearest folder above it that can be seen.
pub(super) fn name(path: &Path) -> String {
    let file = path.ancestors().find_map(|path| path.metadata().ok());
    user_name(file.map_or_else(Uid::effective, |file| Uid::from_raw(file.uid())))
}

fn user_name(id: Uid) -> String {
    let user = User::from_uid(id).ok().flatten();
    user.map_or_else(|| id.to_string(), |user| user.name)
}
