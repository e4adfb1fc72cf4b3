//! Compiles every file under `proto/` with protox, which needs no protoc. The descriptors keep
//! their comments, for reflection and docs/api.

use std::path::{Path, PathBuf};

use anyhow::Context;
use prost_types::FileDescriptorProto;

const STREAM_CODEC: &str = "crate::stream_codec::StreamCodec";

fn main() -> anyhow::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../proto");
    println!("cargo:rerun-if-changed={}", root.display());
    let mut files = Vec::new();
    find_protos(&root.join("hexcab"), &mut files)?;
    files.sort();
    let mut compiler = protox::Compiler::new([&root])?;
    compiler.include_imports(true).include_source_info(true);
    compiler
        .open_files(&files)
        .context("cannot compile the protos")?;
    let out = PathBuf::from(std::env::var_os("OUT_DIR").context("OUT_DIR")?);
    // Written as bytes, because prost's types drop custom options and Google's, such as which
    // fields are REQUIRED.
    std::fs::write(
        out.join("hexcab.bin"),
        compiler.encode_file_descriptor_set(),
    )?;
    std::fs::write(out.join("rest_routes.rs"), rest_routes(&compiler)?)?;
    let files = compiler.file_descriptor_set();
    let texts: String = files.file.iter().flat_map(enum_texts).collect();
    std::fs::write(out.join("enum_texts.rs"), texts)?;
    tonic_prost_build::configure()
        // A fake in a test implements only the RPCs that it needs.
        .generate_default_stubs(true)
        .codec_path(STREAM_CODEC)
        .compile_fds(files)?;
    for entry in std::fs::read_dir(&out)? {
        let path = entry?.path();
        if path.extension().is_some_and(|ext| ext == "rs") {
            let code = accept_gzip(&std::fs::read_to_string(&path)?)
                .and_then(|code| pass_unary_messages_as_bytes(&code))
                .with_context(|| format!("tonic has generated other code in {}", path.display()))?;
            std::fs::write(&path, code)?;
        }
    }
    Ok(())
}

/// The value of `REST_ROUTES` in `src/lib.rs`.
fn rest_routes(compiler: &protox::Compiler) -> anyhow::Result<String> {
    let pool = compiler.descriptor_pool();
    let option = pool
        .get_extension_by_name("hexcab.gateway.v1.rest_route")
        .context("the option rest_route is not declared")?;
    let mut routes = Vec::new();
    for service in pool.services() {
        for rpc in service.methods() {
            let options = rpc.options();
            let route = options.get_extension(&option);
            if let Some((method, path)) = route.as_str().and_then(|text| text.split_once(' ')) {
                let name = format!("{}/{}", service.full_name(), rpc.name());
                routes.push((name, method.to_owned(), path.to_owned()));
            }
        }
    }
    Ok(format!("&{routes:?}"))
}

/// Makes every generated server accept gzip. tonic has no option for that, only a method of each
/// server type, which is easy to forget for a new service.
fn accept_gzip(code: &str) -> anyhow::Result<String> {
    const NONE: &str = "accept_compression_encodings: Default::default()";
    const GZIP: &str = "accept_compression_encodings: crate::accepted_encodings()";
    let code = code.replace(NONE, GZIP);
    anyhow::ensure!(
        code.matches(GZIP).count() == code.matches("pub fn from_arc(").count(),
        "a server does not have `{NONE}`"
    );
    Ok(code)
}

/// Makes unary calls use `src/unary.rs`. In the generated code, each call follows its codec. tonic
/// has an option for the codec of all RPCs, but none for a kind of RPC or for the call itself.
fn pass_unary_messages_as_bytes(code: &str) -> anyhow::Result<String> {
    const CLIENT: &str = "self.inner.unary(";
    const SERVER: &str = "grpc.unary(method,";
    let codec = format!("{STREAM_CODEC}::default()");
    let mut parts = code.split(&codec);
    let mut changed = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let call = part
            .replace(CLIENT, "crate::unary::call(&mut self.inner, ")
            .replace(SERVER, "grpc.unary(crate::unary::Method::new(method),");
        changed += if call == part {
            &codec
        } else {
            "crate::unary::BytesCodec"
        };
        changed += &call;
    }
    anyhow::ensure!(
        !changed.contains(CLIENT) && !changed.contains(SERVER),
        "a unary call does not follow `{codec}`"
    );
    Ok(changed)
}

/// The calls of `enum_text!` in `src/convert.rs` for the enums of a file. The zero value has the
/// prefix of all names.
fn enum_texts(file: &FileDescriptorProto) -> Vec<String> {
    let Some(package) = file.package().strip_prefix("hexcab.") else {
        return Vec::new();
    };
    let module = package.replace('.', "::");
    let texts = file.enum_type.iter().map(|of| {
        let name = of.name();
        let zero = of.value[0].name();
        let prefix = zero.trim_end_matches("UNSPECIFIED");
        format!("enum_text!(crate::{module}::{name}, \"{prefix}\");\n")
    });
    texts.collect()
}

fn find_protos(dir: &Path, files: &mut Vec<PathBuf>) -> anyhow::Result<()> {
    for entry in std::fs::read_dir(dir).with_context(|| format!("cannot read {}", dir.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            find_protos(&path, files)?;
        } else if path.extension().is_some_and(|ext| ext == "proto") {
            files.push(path);
        }
    }
    Ok(())
}
