/** The changes of a file system. Its disk holds a list of them, from which all files follow. */
import type { Micros } from '../../../kernel/time.ts';

/** Times are microseconds since 1970. */
export type Attributes = {
  mode: number;
  uid: number;
  gid: number;
  atimeUs: number;
  mtimeUs: number;
  ctimeUs: number;
  birthtimeUs: number;
};

type Named = { readonly folder: number; readonly name: string; readonly inode: number; readonly timeUs: number };
/** The bytes lie in one page of their file (pages.ts). */
type Bytes = { readonly inode: number; readonly offset: number; readonly bytes: Uint8Array };

/** `target` is that of a symbolic link, the name of a device, or the path of a file in the bundle. */
export type NameChange =
  | (Named & { readonly type: 'make'; readonly mode: number; readonly target: string })
  | (Named & { readonly type: 'link' | 'unlink' })
  | (Named & { readonly type: 'rename'; readonly toFolder: number; readonly toName: string })
  | { readonly type: 'set'; readonly inode: number; readonly attributes: Readonly<Partial<Attributes>> };

export type DataChange =
  | (Bytes & { readonly type: 'write'; readonly timeUs: number })
  | { readonly type: 'resize'; readonly inode: number; readonly size: number; readonly timeUs: number };

export type Change =
  | NameChange
  | DataChange
  /** Bytes that no program has written, and that no power failure takes. */
  | (Bytes & { readonly type: 'fill' })
  /** An fsync has ended. It does not cover the last `missed` changes. `lie` names the fault that made it void. */
  | { readonly type: 'sync'; readonly inode: number; readonly missed: number; readonly lie: string }
  /** All earlier changes are safe. */
  | { readonly type: 'settle' }
  /** These are the files of the bundle that have been put on the disk. */
  | { readonly type: 'install'; readonly paths: readonly string[] };

/** The changes in one record. `atUs` counts from the start of the run. */
export type Batch = { readonly atUs: Micros; readonly changes: readonly Change[] };

/** About the memory that a change takes. */
export const weightOf = (change: Change): number => 128 + ('bytes' in change ? change.bytes.length : 0);
