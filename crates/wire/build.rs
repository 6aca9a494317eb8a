//! Compiles `proto/` without a system `protoc`.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto");
    let files = ["client.proto", "log.proto", "discovery.proto", "peer.proto", "link.proto"];
    let descriptors = protox::compile(files, ["proto"])?;
    let out = std::path::PathBuf::from(std::env::var("OUT_DIR")?);
    std::fs::write(out.join("rustchat.fds"), prost::Message::encode_to_vec(&descriptors))?;
    // These are rare, so they must not enlarge the other bodies and exports.
    prost_build::Config::new()
        .bytes(["."])
        .boxed(".rustchat.v1.Body.metadata")
        .boxed(".rustchat.v1.Export.export.deleted")
        .compile_fds(descriptors)?;
    Ok(())
}
