/** The system calls that take paths. The process is root, so no permission is checked. */
import { programFolder } from '../../program.ts';
import type { Drive } from './drive.ts';
import { attempt, fail, FileError, placeOf, type Place } from './paths.ts';
import { kinds, type Inode } from './tree.ts';

const isOrdinary = ({ name }: Place): boolean => name !== '' && name !== '.' && name !== '..';

function isWithin(inner: Inode, outer: Inode): boolean {
  for (let folder = inner; ; folder = folder.parent) {
    if (folder === outer) return true;
    if (folder === folder.parent) return false;
  }
}

export class Names {
  umask = 0o022;
  /** Is told each absolute path outside of packages that leads nowhere. */
  onMissing: ((path: string) => void) | undefined;
  readonly #drive: Drive;
  #workingFolder: Inode | undefined;

  constructor(drive: Drive) {
    this.#drive = drive;
  }

  get cwd(): string {
    return this.#workingFolder?.path ?? programFolder;
  }

  chdir(path: string): void {
    this.#workingFolder = this.folderAt(path);
  }

  place(path: string, followsLast: boolean): Place {
    const { root } = this.#drive.volume.tree;
    this.#workingFolder ??= root.entries!.get(programFolder.slice(1)) ?? root;
    try {
      return placeOf(root, this.#workingFolder, path, followsLast);
    } catch (error) {
      this.#noteMissing(`${path}/..`);
      throw error;
    }
  }

  #noteMissing(path: string): void {
    if (!path.includes('node_modules')) this.onMissing?.(path.startsWith('/') ? path : `${this.cwd}/${path}`);
  }

  find(path: string, followsLast = true): Inode {
    const { inode, endsInSlash } = this.place(path, followsLast || path.endsWith('/'));
    if (inode !== undefined) return endsInSlash && inode.kind !== kinds.folder ? fail('ENOTDIR') : inode;
    this.#noteMissing(path);
    return fail('ENOENT');
  }

  /** Undefined for any error. */
  lookUp(path: string, followsLast = true): Inode | undefined {
    const inode = attempt(() => this.find(path, followsLast));
    return inode instanceof FileError ? undefined : inode;
  }

  folderAt(path: string): Inode {
    const inode = this.find(path);
    return inode.kind === kinds.folder ? inode : fail('ENOTDIR');
  }

  /** The entries of a folder, in the order of their names. */
  list(path: string): [string, Inode][] {
    const { entries, listMounted } = this.folderAt(path);
    return [...entries!, ...(listMounted?.() ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  realPath(path: string): string {
    const inode = this.find(path);
    if (inode.kind === kinds.folder) return inode.path;
    const { folder, name } = this.place(path, true);
    return `${folder === folder.parent ? '' : folder.path}/${name}`;
  }

  #freePlace(path: string, isFolder: boolean): Place {
    const place = this.place(path, false);
    if (place.inode !== undefined) fail('EEXIST');
    return (place.endsInSlash && !isFolder) || place.folder.links === 0 ? fail('ENOENT') : place;
  }

  makeFolder(path: string, mode: number): void {
    const { folder, name } = this.#freePlace(path, true);
    this.#drive.volume.make(folder, name, kinds.folder | (mode & 0o1777 & ~this.umask));
  }

  /** Makes the missing parents too. It gives the path of the first folder that it has made. */
  makeFolders(path: string, mode: number, isParent = false): string | undefined {
    const error = attempt(() => this.makeFolder(path, mode));
    if (!(error instanceof FileError)) return path;
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')));
    if (error.code === 'ENOENT' && parent !== '') {
      const first = this.makeFolders(parent, mode, true);
      const own = attempt(() => this.makeFolder(path, mode));
      if (own instanceof FileError && this.find(path).kind !== kinds.folder) fail(own.code);
      return first ?? (own instanceof FileError ? undefined : path);
    }
    if (error.code !== 'EEXIST') fail(error.code);
    return this.find(path).kind === kinds.folder ? undefined : fail(isParent ? 'ENOTDIR' : 'EEXIST');
  }

  symlink(target: string, path: string): void {
    if (target === '') fail('ENOENT');
    const { folder, name } = this.#freePlace(path, false);
    this.#drive.volume.make(folder, name, kinds.link | 0o777, target);
  }

  makeSocket(path: string): void {
    const { folder, name } = this.#freePlace(path, false);
    this.#drive.volume.make(folder, name, kinds.socket | (0o777 & ~this.umask));
  }

  readLink(path: string): string {
    const { kind, target } = this.find(path, false);
    return kind === kinds.link ? target : fail('EINVAL');
  }

  link(existing: string, path: string): void {
    const inode = this.find(existing, false);
    const place = this.#freePlace(path, false);
    if (inode.kind === kinds.folder) fail('EPERM');
    this.#drive.volume.change({ type: 'link', ...this.#named(place, inode) });
  }

  #named({ folder, name }: Place, inode: Inode): { folder: number; name: string; inode: number; timeUs: number } {
    return { folder: folder.number, name, inode: inode.number, timeUs: this.#drive.wallUs };
  }

  unlink(path: string): void {
    const place = this.place(path, false);
    const { inode = fail('ENOENT') } = place;
    if (inode.kind === kinds.folder) fail('EISDIR');
    if (place.endsInSlash) fail('ENOTDIR');
    this.#drive.volume.change({ type: 'unlink', ...this.#named(place, inode) });
  }

  removeFolder(path: string): void {
    const place = this.place(path, false);
    const { inode = fail('ENOENT'), name } = place;
    if (!isOrdinary(place)) fail({ '.': 'EINVAL', '..': 'ENOTEMPTY' }[name] ?? 'EBUSY');
    if (inode.entries === undefined) fail('ENOTDIR');
    if (inode.entries.size > 0) fail('ENOTEMPTY');
    this.#drive.volume.change({ type: 'unlink', ...this.#named(place, inode) });
  }

  rename(fromPath: string, toPath: string): void {
    const from = this.place(fromPath, false);
    const to = this.place(toPath, false);
    if (!isOrdinary(from) || !isOrdinary(to)) fail('EBUSY');
    const { inode = fail('ENOENT') } = from;
    if (to.folder.links === 0) fail('ENOENT');
    // Linux asks whether one path lies below the other before it looks at a final slash. Older kernels did so after.
    if (isWithin(to.folder, inode)) fail('EINVAL');
    if (to.inode !== undefined && isWithin(from.folder, to.inode)) fail('ENOTEMPTY');
    const isFolder = inode.kind === kinds.folder;
    if (!isFolder && (from.endsInSlash || to.endsInSlash)) fail('ENOTDIR');
    if (to.inode === inode) return;
    if (to.inode !== undefined) {
      if (isFolder !== (to.inode.kind === kinds.folder)) fail(isFolder ? 'ENOTDIR' : 'EISDIR');
      if (isFolder && to.inode.entries!.size > 0) fail('ENOTEMPTY');
    }
    const moved = { toFolder: to.folder.number, toName: to.name };
    this.#drive.volume.change({ type: 'rename', ...this.#named(from, inode), ...moved });
  }
}
