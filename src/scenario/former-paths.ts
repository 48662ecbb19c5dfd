/** The former places of Orrery's modules. A module's name is its path below the sources, without the extension. */
import { readFileSync } from 'node:fs';

let table: ReadonlyMap<string, string> | undefined;

/** By former import path, such as `orrery/protocols/simplex/rules`: the module's name today. Read on first use. */
export function formerPaths(): ReadonlyMap<string, string> {
  if (table !== undefined) return table;
  const text = readFileSync(new URL('../former-paths.txt', import.meta.url), 'utf8');
  const rows = text.matchAll(/^(orrery\/\S+) +src\/(\S+)\.ts$/gmu);
  table = new Map(Array.from(rows, ([, path, module]) => [path!, module!]));
  return table;
}

/** Private folders and modules that have moved. The package never exported them, but a checkout has them by path. */
const privateMoves: ReadonlyMap<string, string> = new Map([
  ['capture', 'apps/tunnels/capture'],
  ['cli/capture', 'apps/tunnels/cli/capture'],
  ['cli/chain', 'apps/chain/cli'],
  ['cli/command-refused', 'terminal/command-refused'],
  ['cli/engine', 'terminal/engine'],
  ['cli/examples', 'terminal/examples'],
  ['cli/exit-codes', 'terminal/exit-codes'],
  ['cli/http-limits-option', 'terminal/http-limits-option'],
  ['cli/infer', 'apps/inference/cli/infer'],
  ['cli/interruption', 'terminal/interruption'],
  ['cli/launch', 'apps/launch'],
  ['cli/market', 'apps/market/cli/market'],
  ['cli/peer', 'apps/peers/cli'],
  ['cli/privacy', 'apps/learning/cli/privacy'],
  ['cli/receipts', 'apps/inference/cli/receipts'],
  ['cli/scenario-names', 'terminal/scenario-names'],
  ['cli/serve', 'apps/inference/cli/serve'],
  ['cli/surroundings', 'terminal/surroundings'],
  ['cli/terminal', 'terminal/terminal'],
  ['cli/tunnel', 'apps/tunnels/cli/tunnel'],
  ['cli/verbs/data', 'apps/learning/cli/data/data'],
  ['cli/verbs/data-show', 'apps/learning/cli/data/data-show'],
  ['cli/verbs/data-words', 'apps/learning/cli/data/data-words'],
  ['cli/verbs/dataset-named', 'apps/learning/cli/data/dataset-named'],
  ['cli/verbs/deployment-folder', 'terminal/deployment-folder'],
  ['cli/verbs/deployment-record', 'terminal/deployment-record'],
  ['cli/vm', 'apps/market/cli/vm'],
  ['client', 'live/client'],
  ['client/node-client', 'apps/launch/node-client'],
  ['compute/webgpu', 'apps/learning/webgpu'],
  ['inference', 'apps/inference'],
  ['live/client/node-client', 'apps/launch/node-client'],
  ['node', 'live/node'],
  ['peer', 'apps/peers'],
  ['platform/programs', 'platform/subprocesses'],
  ['platform/webgpu', 'apps/learning/webgpu/node-gpu'],
  // The import path of this name leads to former-names.ts instead.
  ['protocols/round-commit/messages', 'protocols/learning/round-commit/messages'],
  ['release', 'platform/release'],
  ['scenario/data/data-catalogue', 'apps/learning/data/data-catalogue'],
  ['scenario/data/fetch', 'platform/download'],
  ['scenario/data/fetch/fetch-data', 'apps/learning/data/fetch-data'],
  ['scenario/data/folder-reading', 'apps/learning/data/folder-reading'],
  ['scenario/data/image-decoding', 'apps/learning/data/image-decoding'],
  ['scenario/data/image-orientation', 'apps/learning/data/image-orientation'],
  ['scenario/language-models', 'apps/inference/language-models'],
  ['server', 'explorer'],
  ['server/explorer', 'explorer'],
  ['service', 'live/service'],
  ['tunnel', 'apps/tunnels'],
]);

/** The folders of src/scenario whose modules once stood directly in it, under the same file names. */
const scenarioFolders = ['calls', 'faults', 'machines', 'programs', 'properties', 'roles', 'subprocesses', 'text'];

/** Where a module that stood directly in src/scenario may be today. Empty for any other name. */
export function scenarioPlacesOf(formerName: string): readonly string[] {
  const file = /^scenario\/([^/]+)$/u.exec(formerName)?.[1];
  return file === undefined ? [] : scenarioFolders.map((folder) => `scenario/${folder}/${file}`);
}

/** Today's name of a module that has moved, by itself or with a folder. */
export function movedModule(formerName: string): string | undefined {
  const listed = privateMoves.get(formerName) ?? formerPaths().get(`orrery/${formerName}`);
  if (listed !== undefined) return listed;
  for (let end = formerName.lastIndexOf('/'); end > 0; end = formerName.lastIndexOf('/', end - 1)) {
    const moved = privateMoves.get(formerName.slice(0, end));
    if (moved !== undefined) return moved + formerName.slice(end);
  }
  return undefined;
}
