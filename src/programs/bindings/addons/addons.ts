/** The native addons that have a stand-in. The JavaScript of their packages runs over it. */
import type { Runtime } from '../../runtime/runtime.ts';
import { makeBetterAddon } from '../../sqlite/better/addon.ts';
import { makeSqlite3Addon } from '../../sqlite/queued/addon.ts';
import { makeArgon2Addon, makeBcryptAddon } from './passwords.ts';

const standIns: readonly { pattern: RegExp; make: (runtime: Runtime) => object; note?: string }[] = [
  { pattern: /(?:^|\/)(?:better_sqlite3|better-sqlite3[\d.-]*\/prebuilds\/[\w-]+)\.node$/u, make: makeBetterAddon },
  { pattern: /(?:^|\/)(?:node_)?sqlite3\.node$/u, make: makeSqlite3Addon, note: "sqlite3 runs on Orrery's SQLite" },
  { pattern: /(?:^|\/)bcrypt(?:_lib)?\.node$/u, make: makeBcryptAddon, note: 'bcrypt runs on bcryptjs' },
  { pattern: /(?:^|\/)argon2\.node$/u, make: makeArgon2Addon, note: 'argon2 runs on node:crypto' },
];

/** The stand-in for the addon at a path, which need not exist; undefined for any other addon. */
export function findAddonStandIn(runtime: Runtime, path: string): object | undefined {
  const standIn = standIns.find(({ pattern }) => pattern.test(path));
  if (standIn?.note !== undefined) runtime.machine.note(`${standIn.note}, in place of its native addon`);
  return standIn?.make(runtime);
}
