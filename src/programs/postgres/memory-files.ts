/** The files that PostgreSQL sees. They lie in Emscripten's memory file system, and begin as those of an image. */

/** Contents by absolute path. A folder is null, and comes before what it holds. */
export type Image = ReadonlyMap<string, Uint8Array | null>;

/** A change against the image. */
export type FileChange =
  | readonly [type: 'make', path: string, mode: number]
  | readonly [type: 'write', path: string, offset: number, bytes: Uint8Array]
  | readonly [type: 'resize', path: string, size: number]
  | readonly [type: 'rename', path: string, to: string]
  | readonly [type: 'unlink' | 'rmdir', path: string];

interface FileNode {
  readonly mode: number;
  contents: Uint8Array;
  usedBytes: number;
  /** Whether `contents` belongs to the image, and must be copied before a write. */
  isShared?: boolean;
  isRemoved?: boolean;
}

interface Stream {
  readonly node: FileNode;
}

type Write = (stream: Stream, from: Uint8Array, start: number, count: number, offset: number) => number;

interface NodeCalls {
  mknod(folder: FileNode, name: string, mode: number, device: number): FileNode;
  rename(node: FileNode, folder: FileNode, name: string): void;
  unlink(folder: FileNode, name: string): void;
  rmdir(folder: FileNode, name: string): void;
}

/** The parts of Emscripten's file system that are used. */
export interface MemoryFiles {
  readonly FS: {
    readonly ErrnoError: new (code: number) => Error;
    lookupPath(path: string): { node: FileNode };
    lookupNode(folder: FileNode, name: string): FileNode;
    getPath(node: FileNode): string;
    isDir(mode: number): boolean;
    readdir(path: string): string[];
    readFile(path: string): Uint8Array;
    writeFile(path: string, text: string): void;
    mkdirTree(path: string): void;
    mount(type: object, options: object, path: string): void;
    chmod(path: string, mode: number): void;
    mknod(path: string, mode: number, device: number): void;
    truncate(path: string, size: number): void;
    rename(path: string, to: string): void;
    unlink(path: string): void;
    rmdir(path: string): void;
  };
  readonly MEMFS: {
    readonly ops_table: { dir: { node: NodeCalls }; file: { stream: { write: Write } } };
    createNode(folder: FileNode, name: string, mode: number, device: number): FileNode;
    resizeFileStorage(node: FileNode, size: number): void;
  };
}

/** Follows the changes of files. */
export interface FileWatcher {
  changed(change: FileChange): void;
  /** Whether a file may be made or grow. */
  hasRoom(): boolean;
}

const folderMode = 0o40700;
const fileMode = 0o100600;
/** ENOSPC, as Emscripten numbers it. */
const noSpace = 51;
/** This many unchanged bytes divide a write into two changes. */
const gapBytes = 64;
/** Files that PostgreSQL removes or ignores when it starts after a crash. */
const transientPattern = /pg_internal\.init|postmaster\.pid|pgsql_tmp|\/pg_stat\//u;

/** Adds the files of an image. Their bytes are copied only when they are written. */
export function mountImage({ FS, MEMFS }: MemoryFiles, image: Image): void {
  const folders = new Map<string, FileNode>();
  for (const [path, bytes] of image) {
    const slash = path.lastIndexOf('/');
    const folder = path.slice(0, slash);
    if (!folders.has(folder)) folders.set(folder, FS.lookupPath(folder).node);
    const node = MEMFS.createNode(folders.get(folder)!, path.slice(slash + 1), bytes ? fileMode : folderMode, 0);
    if (bytes !== null) Object.assign(node, { contents: bytes, usedBytes: bytes.length, isShared: true });
  }

  const { stream: calls } = MEMFS.ops_table.file;
  const { write } = calls;
  calls.write = (stream, from, start, count, offset) => {
    const { node } = stream;
    if (node.isShared === true) Object.assign(node, { contents: new Uint8Array(node.contents), isShared: false });
    return write(stream, from, start, count, offset);
  };
}

/** The entries of an image for a folder and all below it. */
export function* readTree(files: MemoryFiles, path: string): Generator<[string, Uint8Array | null]> {
  const { FS } = files;
  if (transientPattern.test(path)) return;
  if (!FS.isDir(FS.lookupPath(path).node.mode)) return yield [path, FS.readFile(path)];

  yield [path, null];
  for (const name of FS.readdir(path).sort()) if (!name.startsWith('.')) yield* readTree(files, `${path}/${name}`);
}

/** Repeats a change that a watcher was told. */
export function applyChange({ FS, MEMFS }: MemoryFiles, change: FileChange): void {
  if (change[0] === 'make') FS.mknod(change[1], change[2], 0);
  else if (change[0] === 'resize') FS.truncate(change[1], change[2]);
  else if (change[0] === 'rename') FS.rename(change[1], change[2]);
  else if (change[0] === 'write') {
    const [, path, offset, bytes] = change;
    MEMFS.ops_table.file.stream.write(FS.lookupPath(path), new Uint8Array(bytes), 0, bytes.length, offset);
  } else FS[change[0]](change[1]);
}

/** The ranges in which `bytes` differ from `old`, which goes on with zeros. PostgreSQL always writes whole pages. */
function findDifferences(old: Uint8Array, bytes: Uint8Array): { start: number; end: number }[] {
  const ranges: { start: number; end: number }[] = [];
  for (let index = 0; index < bytes.length; index += 1) {
    if (bytes[index] === (index < old.length ? old[index] : 0)) continue;
    const last = ranges.at(-1);
    if (last !== undefined && index - last.end < gapBytes) last.end = index + 1;
    else ranges.push({ start: index, end: index + 1 });
  }
  return ranges;
}

const unsigned = ({ buffer, byteOffset }: Uint8Array, start: number, count: number): Uint8Array =>
  new Uint8Array(buffer, byteOffset + start, count);

/** Tells a watcher all later changes. */
export function watchFiles({ FS, MEMFS }: MemoryFiles, watcher: FileWatcher): void {
  const { dir, file } = MEMFS.ops_table;
  const original = { ...dir.node, write: file.stream.write, resize: MEMFS.resizeFileStorage };
  const pathIn = (folder: FileNode, name: string): string => `${FS.getPath(folder)}/${name}`;
  const tell = (...change: FileChange): void => {
    if (!transientPattern.test(change[1])) watcher.changed(change);
  };
  const claimRoom = (): void => {
    if (!watcher.hasRoom()) throw new FS.ErrnoError(noSpace);
  };
  const tellSize = (node: FileNode, size: number): void => {
    if (size > node.usedBytes) claimRoom();
    if (node.isRemoved !== true) tell('resize', FS.getPath(node), size);
  };

  dir.node.mknod = (folder, name, mode, device) => {
    claimRoom();
    tell('make', pathIn(folder, name), mode);
    return original.mknod(folder, name, mode, device);
  };
  dir.node.rename = (node, folder, name) => {
    const path = FS.getPath(node);
    original.rename(node, folder, name);
    tell('rename', path, pathIn(folder, name));
  };
  for (const type of ['unlink', 'rmdir'] as const) {
    dir.node[type] = (folder, name) => {
      FS.lookupNode(folder, name).isRemoved = true;
      original[type](folder, name);
      tell(type, pathIn(folder, name));
    };
  }

  MEMFS.resizeFileStorage = (node, size) => {
    tellSize(node, size);
    original.resize(node, size);
  };
  file.stream.write = (stream, from, first, count, offset) => {
    const { node } = stream;
    const path = FS.getPath(node);
    if (offset + count > node.usedBytes) tellSize(node, offset + count);
    if (node.isRemoved !== true && !transientPattern.test(path)) {
      const bytes = unsigned(from, first, count);
      const old = unsigned(node.contents, 0, node.usedBytes).subarray(offset);
      for (const { start, end } of findDifferences(old, bytes)) {
        tell('write', path, offset + start, bytes.slice(start, end));
      }
    }
    return original.write(stream, from, first, count, offset);
  };
}
