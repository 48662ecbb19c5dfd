#!/usr/bin/env node
/**
 * `orrery-node ARGUMENTS`: the Node that Orrery runs on, for the scripts of a project.
 *
 * `node` in a script is not always that Node. pnpm links only the programs of direct dependencies, and npm 10 deletes
 * the link when it skips the Node packages of other platforms.
 */
import { existsSync } from 'node:fs';
import { runNode } from './bundled-node.mjs';

runNode([...listCheckoutFlags(), ...process.argv.slice(2)]);

/** A checkout that was never built has no dist, so these flags resolve a script's `orrery/…` to the sources. */
function listCheckoutFlags() {
  const resolver = new URL('../src/scenario/roles/orrery-imports.ts', import.meta.url);
  if (existsSync(new URL('../dist', import.meta.url)) || !existsSync(resolver)) return [];
  const code = `import { resolveOrreryImports } from ${JSON.stringify(resolver.href)}; resolveOrreryImports();`;
  return [`--import=data:text/javascript,${encodeURIComponent(code)}`];
}
