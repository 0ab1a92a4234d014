//! Generates the messages from the repository's .proto files. The compiler is a crate, so no protoc is needed.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto/holdfast/v1");
    let files = protox::compile(["holdfast/v1/engine.proto"], ["proto"])?;
    Ok(prost_build::compile_fds(files)?)
}
