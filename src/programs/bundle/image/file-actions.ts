/** Decides which `rm`, `cp` and `mkdir` of a start script a node repeats at each of its starts. */
import paths, { isAbsolute, relative, resolve, sep } from 'node:path';
import type { FileAction } from '../../program.ts';
import type { PlannedAction, StartPlan } from '../start/plan.ts';
import { findOutputFolder } from '../tsconfig.ts';
import type { Contents } from './contents.ts';
import { isModuleName } from './project-files.ts';

/** What the disk of a node begins with. Paths are those of the real disk. */
export interface FirstDisk {
  readonly plan: StartPlan;
  readonly contents: Contents;
  /** The files that the role's `files` names. */
  readonly dataFiles: readonly string[];
}

const isWithin = (folder: string, path: string): boolean => path === folder || path.startsWith(folder + sep);

/** The folder or file in which the matches of an action's pattern lie. */
const findBase = ({ folder, path }: PlannedAction): string => resolve(folder, path.replace(/[^/]*[*?[{].*/su, ''));

/** Whether an action only prepares or completes a build, whose output the image has from the beginning. */
function belongsToBuild(action: PlannedAction, { plan, contents, dataFiles }: FirstDisk): boolean {
  const base = findBase(action);
  if (plan.builds.flatMap((config) => findOutputFolder(config) ?? []).some((one) => isWithin(one, base))) return true;
  if (relative(plan.root, base).split(sep).includes('node_modules')) return true;
  if (action.kind === 'copy') return isModuleName(action.path) && base in plan.copies;
  if (action.kind === 'makeFolder') return false;

  const pattern = resolve(action.folder, action.path);
  const isRemoved = (path: string): boolean => [pattern, `${pattern}/**`].some((one) => paths.matchesGlob(path, one));
  const files = [...contents.listOrigins(), ...dataFiles];
  // A node repeats neither a build nor the copy of a module, so nothing would bring back the files that these make.
  const isCopiedModule = (path: string): boolean => path in plan.copies && isModuleName(path);
  return files.some((path) => isRemoved(path) && (action.precedesBuild ?? isCopiedModule(path)));
}

function describeAction(action: PlannedAction, { plan, contents, dataFiles }: FirstDisk): FileAction {
  const locate = (path: string): string =>
    isAbsolute(path) && isWithin(plan.root, path) ? contents.locate(path) : path;
  const place = {
    path: locate(action.path),
    ...(action.folder !== plan.root && { folder: contents.locate(action.folder) }),
  };
  if (action.sparesFolders === true) return { kind: 'remove', sparesFolders: true, ...place };
  if (action.kind !== 'copy') return { kind: action.kind, ...place };
  const from = action.from!;
  const isOnlyInImage = plan.copies[action.path] === from && !dataFiles.includes(from);
  return isOnlyInImage ? { kind: 'restore', ...place } : { kind: 'copy', from: locate(from), ...place };
}

/** The actions for the image. Without a removal, the folders of `mkdir` exist from the beginning. */
export function listFileActions(actions: readonly PlannedAction[], disk: FirstDisk): FileAction[] {
  const isKept = (action: PlannedAction): boolean => !belongsToBuild(action, disk);
  const all = disk.plan.commands.flatMap((command) => command.actions);
  const removes = all.some((action) => action.kind === 'remove' && isKept(action));
  return actions
    .filter((action) => isKept(action) && (removes || action.kind !== 'makeFolder'))
    .map((action) => describeAction(action, disk));
}
