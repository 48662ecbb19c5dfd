/**
 * Users' modules that sections of a scenario name, such as a model or a strategy.
 *
 * A task's input names a module by an id that holds the digest of its code. The task therefore stays a pure function of
 * its input, and one table can serve every run of a thread.
 */
import { present } from '../assert.ts';

export type ModuleExports = Readonly<Record<string, unknown>>;

export interface OwnModule {
  /** `PATH#DIGEST`, with the path as the scenario writes it. */
  readonly id: string;
  readonly exports: ModuleExports;
}

const imported = new Map<string, ModuleExports>();

/** Whether a text is the path of a module. No name of a role is. */
export const isModulePath = (text: string): boolean => /\.[cm]?[jt]s$/u.test(text);

/** Makes a module known to the tasks of this thread. */
export function registerModule(path: string, digest: string, exports: ModuleExports): OwnModule {
  const id = `${path}#${digest}`;
  imported.set(id, exports);
  return { id, exports };
}

/** The path in an id, for messages. */
export const pathOfModule = (id: string): string => id.slice(0, id.lastIndexOf('#'));

/** What the module of an id exports. */
export const moduleOf = (id: string): ModuleExports =>
  present(imported.get(id), `the module ${pathOfModule(id)} as the run began with it`);

/** A role or section, and the file of its version if an upgrade brings it. */
interface Versioned {
  readonly name: string;
  readonly versionFile?: string | undefined;
}

/** `store`, or `store@./store-v2.ts`. */
export const roleTitleOf = ({ name, versionFile }: Versioned): string =>
  versionFile === undefined ? name : `${name}@${versionFile}`;

/** The parts of the title of a version; undefined for any other text. */
export function readTitle(title: string): { readonly name: string; readonly versionFile: string } | undefined {
  const [, name = '', versionFile = ''] = /^([\w-]+)@(.+)$/u.exec(title) ?? [];
  return isModulePath(versionFile) ? { name, versionFile } : undefined;
}
