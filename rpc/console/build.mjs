// Writes dist/, which is committed and embedded: the same sources and lock file give the same bytes.
import { build } from 'esbuild'
import { copyFile, mkdir, rm } from 'node:fs/promises'

const banner = `// Built from rpc/console/src by \`make generate\`. Contains Preact, (c) Jason Miller, and noble-hashes, (c) Paul Miller,
// under the MIT license; Protobuf-ES, (c) Buf Technologies and Google, under Apache-2.0 and BSD-3-Clause; and Connect,
// (c) the Connect Authors, and crc-32, (c) SheetJS, under Apache-2.0.`

await rm('dist', { recursive: true, force: true })
await mkdir('dist')
await build({
  entryPoints: [{ in: 'src/main.tsx', out: 'console' }, { in: 'src/console.css', out: 'console' }],
  bundle: true, minify: true, format: 'esm', target: 'es2022', charset: 'utf8',
  jsx: 'automatic', jsxImportSource: 'preact',
  legalComments: 'none', banner: { js: banner },
  outdir: 'dist', logLevel: 'warning',
})
await Promise.all(['index.html', 'icon.svg'].map(name => copyFile(`src/${name}`, `dist/${name}`)))
