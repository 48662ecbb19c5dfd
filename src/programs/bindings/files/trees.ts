/** The native calls that remove and copy whole trees. */
import { posix } from 'node:path';
import { attempt, fail, FileError } from '../../machine/files/paths.ts';
import { kinds } from '../../machine/files/tree.ts';
import type { Machine } from '../../machine/machine.ts';
import { atPath, textOf, type FileCall, type FileCalls, type PathLike } from './calls.ts';
import { copyFile } from './contents.ts';

type CopyOptions = [force: boolean, follows: boolean, failsIfThere: boolean, isVerbatim: boolean, keepsTimes: boolean];

function remove(machine: Machine, path: string): void {
  const { names } = machine;
  const inode = names.lookUp(path, false);
  if (inode === undefined) return;
  if (inode.kind !== kinds.folder) return names.unlink(path);
  for (const [name] of names.list(path)) remove(machine, `${path}/${name}`);
  names.removeFolder(path);
}

function overwrite(machine: Machine, from: string, to: string, keepsTimes: boolean): void {
  const { names, drive } = machine;
  attempt(() => names.unlink(to));
  copyFile(machine, from, to, false);
  const { atimeUs, mtimeUs } = names.find(from).attributes;
  if (keepsTimes) drive.volume.set(names.find(to), { atimeUs, mtimeUs });
}

function copyLink({ names }: Machine, from: string, to: string, isVerbatim: boolean): void {
  const target = names.readLink(from);
  if (names.lookUp(to, false)?.kind === kinds.link) names.unlink(to);
  names.symlink(isVerbatim ? target : posix.resolve(names.cwd, posix.dirname(from), target), to);
}

function copyFolder(machine: Machine, from: string, to: string, options: CopyOptions): void {
  const { names } = machine;
  const [force, follows, failsIfThere, isVerbatim, keepsTimes] = options;
  names.makeFolders(to, names.find(from).attributes.mode);
  for (const [name] of names.list(from)) {
    const source = `${from}/${name}`;
    const copy = `${to}/${name}`;
    const { kind } = names.find(source, follows);
    if (kind === kinds.folder) copyFolder(machine, source, copy, options);
    else if (kind === kinds.link) copyLink(machine, source, copy, isVerbatim);
    else if (force || names.lookUp(copy, false) === undefined) overwrite(machine, source, copy, keepsTimes);
    else if (failsIfThere) fail('EEXIST');
  }
}

/** Node's code and message for a copy that makes no sense. */
function objectionTo(machine: Machine, from: string, to: string, follows: boolean, isRecursive: boolean): string[] {
  const { names } = machine;
  const source = attempt(() => names.find(from, follows));
  const there = names.lookUp(to, follows);
  if (source instanceof FileError) fail(source.code, follows ? 'stat' : 'lstat');
  const isFolder = source.kind === kinds.folder;
  if (source === there) return ['ERR_FS_CP_EINVAL', `src and dest cannot be the same ${to}`];
  if (there !== undefined && isFolder !== (there.kind === kinds.folder)) {
    return isFolder
      ? ['ERR_FS_CP_DIR_TO_NON_DIR', `Cannot overwrite non-directory ${to} with directory ${from}`]
      : ['ERR_FS_CP_NON_DIR_TO_DIR', `Cannot overwrite directory ${to} with non-directory ${from}`];
  }
  const folder = from.endsWith('/') ? from : `${from}/`;
  if (isFolder && posix.resolve(names.cwd, to).startsWith(`${posix.resolve(names.cwd, from)}/`)) {
    return ['ERR_FS_CP_EINVAL', `Cannot copy ${folder} to a subdirectory of self ${to}`];
  }
  if (isFolder && !isRecursive) {
    return ['ERR_FS_EISDIR', `Recursive option not enabled, cannot copy a directory: ${folder}`];
  }
  attempt(() => names.makeFolders(posix.dirname(to), 0o777));
  return [];
}

export function treeCalls(calls: FileCalls): object {
  const { machine, realm } = calls.runtime;
  const copying = (from: PathLike, to: PathLike, ...options: CopyOptions): FileCall =>
    atPath('cp', to, (path) => copyFolder(machine, textOf(from), path, options));
  type Job = { ondone(error: Error | null): void };
  return {
    ...calls.natives({
      rmSync: (given: PathLike) => atPath('rm', given, (path) => remove(machine, path)),
      cpSyncCopyDir: copying,
      cpSyncOverrideFile: (from: PathLike, to: PathLike, _: number, keepsTimes: boolean) =>
        atPath('cp', to, (path) => overwrite(machine, textOf(from), path, keepsTimes)),
    }),
    cpSyncCheckPaths(from: PathLike, to: PathLike, follows: boolean, isRecursive: boolean): void {
      const check = atPath('cp', from, (path) => objectionTo(machine, path, textOf(to), follows, isRecursive));
      const [code, message] = calls.now(check);
      if (code !== undefined) throw Object.assign(new realm.global.Error(message), { code });
    },
    CpDirJob: function CpDirJob(this: Job, from: PathLike, to: PathLike, ...options: CopyOptions) {
      const run = (): void => calls.later(copying(from, to, ...options), (error) => this.ondone(error));
      return Object.assign(this, { run });
    },
  };
}
