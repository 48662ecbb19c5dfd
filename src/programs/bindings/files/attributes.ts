/** The native calls that read and set the attributes of files. */
import { programLimits } from '../../limits.ts';
import type { Attributes } from '../../machine/files/changes.ts';
import { attempt, fail, FileError } from '../../machine/files/paths.ts';
import { kinds, type Inode } from '../../machine/files/tree.ts';
import type { Machine } from '../../machine/machine.ts';
import { atPath, textOf, type CallMaker, type FileCall, type FileCalls, type PathLike } from './calls.ts';

const blockBytes = 4_096;
const deviceNumber = 2_049;
/** The type that `statfs` gives for ext4. */
const fileSystemType = 0xef53;
const executable = { asked: 1, bits: 0o111 };

function sizeOf({ drive }: Machine, inode: Inode): number {
  if (inode.kind === kinds.file) return drive.volume.sizeOf(inode);
  if (inode.kind === kinds.link) return Buffer.byteLength(inode.target);
  return inode.kind === kinds.folder ? blockBytes : 0;
}

export const statFieldCount = 18;

/** The fields of `Stats`, in Node's order. */
export function statOf(machine: Machine, inode: Inode): number[] {
  const { mode, uid, gid, atimeUs, mtimeUs, ctimeUs, birthtimeUs } = inode.attributes;
  const size = sizeOf(machine, inode);
  const links = inode.kind === kinds.folder && inode.links > 0 ? 2 + inode.subfolders : inode.links;
  const blocks = inode.kind === kinds.link ? 0 : Math.ceil(size / blockBytes) * (blockBytes / 512);
  const times = [atimeUs, mtimeUs, ctimeUs, birthtimeUs].flatMap((timeUs) => {
    const seconds = Math.floor(timeUs / 1e6);
    return [seconds, Math.round((timeUs - seconds * 1e6) * 1_000)];
  });
  return [deviceNumber, mode, links, uid, gid, 0, blockBytes, inode.number, size, blocks, ...times];
}

export const fieldsOf = (values: readonly number[], isBig: unknown): Float64Array | BigInt64Array =>
  isBig === true ? BigInt64Array.from(values, BigInt) : Float64Array.from(values);

export function statCalls(calls: FileCalls): Record<string, CallMaker> {
  const { machine } = calls.runtime;
  const { names, descriptors, drive } = machine;
  const stat = (syscall: string) => (given: PathLike, isBig: unknown, _: unknown, throwsIfMissing: unknown) =>
    atPath(syscall, given, (path) => {
      const inode = attempt(() => names.find(path, syscall === 'stat'));
      if (!(inode instanceof FileError)) return fieldsOf(statOf(machine, inode), isBig);
      const isMissing = inode.code === 'ENOENT' || (inode.code === 'ENOTDIR' && syscall === 'stat');
      return throwsIfMissing === false && isMissing ? undefined : fail(inode.code);
    });
  return {
    stat: stat('stat'),
    lstat: stat('lstat'),
    fstat(given: number, isBig: unknown) {
      const descriptor = calls.descriptor(given);
      return { syscall: 'fstat', run: () => fieldsOf(statOf(machine, descriptors.inodeOf(descriptor)), isBig) };
    },
    statfs: (given: PathLike, isBig: unknown) =>
      atPath('statfs', given, (path) => {
        names.find(path);
        const { freeBytes, tree } = drive.volume;
        const free = Math.floor(freeBytes / blockBytes);
        const used = Math.ceil(tree.usedBytes / blockBytes);
        const inodes = [programLimits.filesMax, programLimits.filesMax - tree.inodes.size];
        return fieldsOf([fileSystemType, blockBytes, blockBytes, used + free, free, free, ...inodes], isBig);
      }),
    access(given: PathLike, mode: unknown) {
      const wantsToRun = (calls.mode(mode) & executable.asked) !== 0;
      return atPath('access', given, (path) => {
        const { kind, attributes } = names.find(path);
        if (wantsToRun && kind !== kinds.folder && (attributes.mode & executable.bits) === 0) fail('EACCES');
      });
    },
    existsSync: (given: PathLike) => atPath('access', given, (path) => names.lookUp(path) !== undefined),
    internalModuleStat: (given: PathLike) =>
      atPath('stat', given, (path) => {
        const inode = names.lookUp(path);
        return inode === undefined ? -2 : Number(inode.kind === kinds.folder);
      }),
  };
}

type Setter = (inode: Inode, first: number, second: number) => Partial<Attributes>;

/** An owner of -1 stays as it is. */
const ownerOr = (given: number, kept: number): number => (given >>> 0 === 0xffff_ffff ? kept : given);

const setters: Readonly<Record<string, Setter>> = {
  chmod: ({ kind }, mode) => ({ mode: kind | (mode & 0o7777) }),
  chown: ({ attributes }, uid, gid) => ({ uid: ownerOr(uid, attributes.uid), gid: ownerOr(gid, attributes.gid) }),
  utimes: (_, atime, mtime) => ({ atimeUs: Math.round(atime * 1e6), mtimeUs: Math.round(mtime * 1e6) }),
};

/** Each comes for a path, for a symbolic link itself (`l`), and for a descriptor (`f`). */
export function setCalls(calls: FileCalls): Record<string, CallMaker> {
  const { names, descriptors, drive } = calls.runtime.machine;
  const makers: Record<string, CallMaker> = {};
  for (const [name, setter] of Object.entries(setters)) {
    for (const prefix of ['', 'l', 'f']) {
      const syscall = prefix + name.replace(/s$/u, '');
      makers[prefix + name] = (file: PathLike, first: number, second: number): FileCall => {
        const set = (inode: Inode): void => drive.volume.set(inode, setter(inode, first, second));
        if (prefix !== 'f') return atPath(syscall, textOf(file), (path) => set(names.find(path, prefix === '')));
        const descriptor = calls.descriptor(file);
        return { syscall, run: () => set(descriptors.inodeOf(descriptor)) };
      };
    }
  }
  return makers;
}
