// Writes dist/, which is committed and embedded: the same sources and lock file give the same bytes.
import { build } from 'esbuild'
import { copyFile, mkdir, rm } from 'node:fs/promises'

await rm('dist', { recursive: true, force: true })
await mkdir('dist')
await build({
  entryPoints: [{ in: 'src/main.tsx', out: 'console' }, { in: 'src/console.css', out: 'console' }],
  bundle: true, minify: true, format: 'esm', target: 'es2022', charset: 'utf8',
  jsx: 'automatic', jsxImportSource: 'preact',
  legalComments: 'none', banner: { js: '// Built from rpc/console/src by `make generate`. Contains Preact, (c) Jason Miller, and noble-hashes, (c) Paul Miller, both under the MIT license.' },
  outdir: 'dist', logLevel: 'warning',
})
await Promise.all(['index.html', 'icon.svg'].map(name => copyFile(`src/${name}`, `dist/${name}`)))
