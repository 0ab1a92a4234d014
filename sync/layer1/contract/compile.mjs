// Compiles the contracts with the pinned solc and writes five artifacts, with ABI,
// creation code and runtime code per contract:
//
//   Holdfast.json           version 1 of the contract, and the verifiers
//   Holdfast2.json          version 2, with the part of its ABI that version 1 lacks
//   Companions.json         optional contracts next to it: the bulletin and the delayed owner
//   Tools.json              helpers of Holdfast's own programs
//   testdata/Fixtures.json  what the tests put on their chains
//
// Version 1 is released, so it is carried over and never compiled again. The rest
// depends on the sources, the settings below and the compiler's version alone,
// so that a second run changes nothing.
import { createRequire } from "node:module";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const here = dirname(fileURLToPath(import.meta.url));
const solc = createRequire(import.meta.url)("solc");
const pinned = JSON.parse(readFileSync(join(here, "package.json"), "utf8")).devDependencies.solc;
if (!solc.version().startsWith(`${pinned}+`)) {
  throw new Error(`solc is ${solc.version()}, package.json pins ${pinned}: run npm ci`);
}

const defaults = {
  // Cancun is the oldest fork with blobhash and transient storage.
  evmVersion: "cancun",
  optimizer: { enabled: true, runs: 1000 },
  viaIR: true,
  metadata: { bytecodeHash: "none", appendCBOR: false },
};

// Code is generated only for the named contracts of a source.
const outputs = ["abi", "evm.bytecode.object", "evm.deployedBytecode.object"];
const selected = ([path, list]) => [path, Object.fromEntries(list.map((name) => [name, outputs]))];

const read = (path) => readFileSync(join(here, path), "utf8");

const imported = (path) => ({ contents: read(path.startsWith("@") ? join("node_modules", path) : path) });

// names: which contracts of which source to return.
function compile(names, settings = defaults) {
  const output = JSON.parse(
    solc.compile(
      JSON.stringify({
        language: "Solidity",
        sources: Object.fromEntries(Object.keys(names).map((path) => [path, { content: read(path) }])),
        settings: { ...settings, outputSelection: Object.fromEntries(Object.entries(names).map(selected)) },
      }),
      { import: imported },
    ),
  );
  const messages = output.errors ?? [];
  for (const m of messages) console.error(m.formattedMessage);
  if (messages.length > 0) process.exit(1); // a warning is a failure too
  // The format that abigen reads with --combined-json.
  const contracts = {};
  for (const [path, list] of Object.entries(names)) {
    for (const name of list) {
      const c = output.contracts[path][name];
      contracts[`${path}:${name}`] = { abi: c.abi, bin: c.evm.bytecode.object, "bin-runtime": c.evm.deployedBytecode.object };
    }
  }
  return contracts;
}

function write(artifact, contracts, settings = defaults) {
  const { evmVersion, optimizer, viaIR } = settings;
  const text = JSON.stringify({ version: solc.version(), settings: { evmVersion, optimizer, viaIR }, contracts }, null, 1);
  writeFileSync(join(here, artifact), `${text}\n`);
}

// Returns the entries of an ABI that the older one lacks, and throws if it has lost one.
// The bindings of version 1 then serve both versions, with the same Go types.
function additions(abi, older) {
  const text = (entry) => JSON.stringify(entry, (key, value) => (key === "internalType" ? undefined : value));
  const [now, before] = [new Set(abi.map(text)), new Set(older.map(text))];
  const lost = older.filter((entry) => entry.type !== "constructor" && !now.has(text(entry)));
  if (lost.length > 0) throw new Error(`version 2 lacks or changes ${lost.map((entry) => entry.name).join(", ")}`);
  return abi.filter((entry) => !before.has(text(entry)));
}

const first = JSON.parse(read("Holdfast.json")).contracts["Holdfast.sol:Holdfast"];
const verifiers = compile({
  "Verifiers.sol": ["ExecutionOnlyVerifier", "SP1Adapter", "RiscZeroAdapter", "Groth16Verifier", "SP1Verifier", "RiscZeroVerifier", "DevelopmentVerifier"],
});
write("Holdfast.json", { "Holdfast.sol:Holdfast": first, ...verifiers });

// Version 2 is near the limit of a contract's size, and fewer runs make smaller code.
const small = { ...defaults, optimizer: { enabled: true, runs: 200 } };
const second = compile({ "Holdfast.sol": ["Holdfast2"], "Verifiers.sol": [] }, small)["Holdfast.sol:Holdfast2"];
write("Holdfast2.json", { "Holdfast.sol:Holdfast2": { ...second, abi: additions(second.abi, first.abi) } }, small);

write("Companions.json", compile({ "Bulletin.sol": ["Bulletin"], "Owner.sol": ["DelayedOwner"] }));
write("Tools.json", compile({ "Tools.sol": ["BundleReader", "ClaimsReader", "DevelopmentToken"] }));
write("testdata/Fixtures.json", compile({ "testdata/Fixtures.sol": ["TestGateway", "TestToken", "TestRecipient", "TestVerifier", "UnrulyToken"] }));
