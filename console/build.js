/** Builds the front end into the Python package. With --check, only verifies that the committed build is current. */

import { build } from "esbuild";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

const OUTPUT = "../src/crdkit/console/static";

/** Returns the content of each output file by name. */
async function bundle() {
  const { outputFiles, metafile } = await build({
    entryPoints: [
      { in: "src/main.tsx", out: "app" },
      { in: "src/styles/index.css", out: "app" },
      { in: "src/libraries.ts", out: "libraries" },
    ],
    outdir: OUTPUT,
    chunkNames: "vendor",
    assetNames: "[name]",
    loader: { ".woff2": "file" },
    format: "esm",
    target: "es2023",
    bundle: true,
    splitting: true,
    minify: true,
    lineLimit: 500,
    metafile: true,
    write: false,
  });
  const files = new Map(outputFiles.map((file) => [basename(file.path), Buffer.from(file.contents)]));
  files.delete("libraries.js");
  const misplaced = packagesOf(metafile.outputs[`${OUTPUT}/app.js`].inputs);
  if (misplaced.length) throw new Error(`Add ${misplaced.join(", ")} to src/libraries.ts.`);
  for (const name of readdirSync("public")) files.set(name, readFileSync(join("public", name)));
  return files.set("THIRD_PARTY_NOTICES.txt", Buffer.from(packagesOf(metafile.inputs).map(notice).join("\n")));
}

/** Returns the directories of the npm packages among esbuild's input files. */
function packagesOf(inputs) {
  const directories = Object.keys(inputs).flatMap((path) => path.match(/.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []);
  return [...new Set(directories)].sort();
}

/** Returns a package's name and version, followed by its license. */
function notice(directory) {
  const { name, version } = JSON.parse(readFileSync(join(directory, "package.json")));
  const license = readdirSync(directory).find((file) => /^licen[cs]e/i.test(file));
  if (!license) throw new Error(`${name} has no license file.`);
  return `===== ${name} ${version} =====\n\n${readFileSync(join(directory, license), "utf8").trim()}\n`;
}

function check(files) {
  const isCurrent = (name) =>
    existsSync(join(OUTPUT, name)) && files.get(name)?.equals(readFileSync(join(OUTPUT, name)));
  const stale = [...new Set([...files.keys(), ...readdirSync(OUTPUT)])].filter((name) => !isCurrent(name));
  if (stale.length) {
    console.error(`Out of date: ${stale.join(", ")}. Run "make console" and commit the result.`);
    process.exitCode = 1;
  }
}

function write(files) {
  rmSync(OUTPUT, { recursive: true, force: true });
  mkdirSync(OUTPUT);
  for (const [name, content] of files) writeFileSync(join(OUTPUT, name), content);
}

const files = await bundle();
if (process.argv.includes("--check")) check(files);
else write(files);
