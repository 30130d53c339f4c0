//! The process outside: downloads and builds everything, then starts the process inside.

use std::{
    env,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::Result;
use nsclass_testkit::{
    ScratchDir, assets,
    node::{
        image::{Base, Image, Images},
        isolation, programs,
    },
    program,
};
use tokio::task::spawn_blocking;

use crate::{args::Args, inputs::Inputs, print_error};

/// Exit code if this machine cannot run a node, which is not a failure of the operator.
const NO_NODE: u8 = 3;
/// Where the operator's image seems to come from.
pub const REGISTRY: &str = "localhost";
/// Tags of the operator's image: the chart's own to install, and one to upgrade to.
pub const TAG: &str = env!("CARGO_PKG_VERSION");
pub const NEXT_TAG: &str = "smoke-next";
/// The tag of the image for write-back.
pub const WRITEBACK_TAG: &str = "writeback";

pub async fn run(args: &Args) -> Result<ExitCode> {
    if let Err(why) = spawn_blocking(programs::ensure_all).await? {
        print_error(&format!("{why:#}"));
        return Ok(ExitCode::from(NO_NODE));
    }
    let dir = ScratchDir::new("nsclass-smoke-")?;
    // Inside, where nothing can be downloaded, Cargo finds it built.
    program::path("nsclass".to_owned()).await?;
    let (place, wanted) = (dir.path().to_owned(), args.clone());
    spawn_blocking(move || prepare(&place, &wanted)).await??.write(dir.path())?;
    let mut inside = vec!["--inside".into(), dir.path().into()];
    inside.extend(args.keep.then(|| "--keep".into()));
    isolation::run(&dir, inside).await
}

/// Blocks while programs are downloaded and built.
fn prepare(dir: &Path, args: &Args) -> Result<Inputs> {
    // A kubelet must not be newer than its API server. The process inside finds these in the cache, which prefers them.
    for set in [&assets::KUBERNETES, &assets::ETCD, &assets::NODE, &assets::KUBECTL] {
        assets::find_in(assets::PINNED, set)?;
    }
    assets::find_debian(&assets::PROMETHEUS)?;
    nsclass_testkit::git_server::Ssh::prepare()?;
    let helm = assets::find(&assets::HELM)?.join("helm");
    let mut images = Images::new()?.with_profile(&args.profile);
    let Image { archive: image, id } = images.operator(TAG, dir)?;
    if args.compile_twice {
        images.forget_compiled()?;
    }
    let next = images.operator(NEXT_TAG, dir)?;
    let writeback_image = images.writeback(Base::Local, WRITEBACK_TAG, dir)?.archive;
    let pause = images.pause(dir)?.archive;
    // With a slash at its end: the linker packs constants side by side, and `/root` alone is short enough to appear by chance.
    let home = env::var_os("HOME").map(|home| PathBuf::from(home).join(""));
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize()?;
    let paths = [Some(workspace), home].into_iter().flatten().chain([dir.to_owned()]);
    let paths_of_the_build = paths.map(|path| path.display().to_string()).filter(|path| path.len() > 1).collect();
    Ok(Inputs {
        image,
        next_image: next.archive,
        pause,
        writeback_image,
        ids: [id, next.id],
        compiled_twice: args.compile_twice,
        paths_of_the_build,
        helm,
    })
}
