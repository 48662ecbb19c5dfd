/** Describes the changes of a file system for the reader of a failure. */
import type { Change } from './changes.ts';
import type { Tree } from './tree.ts';

/** The path of an inode, or of a name in it. */
export function pathIn(tree: Tree, inode: number, name?: string): string {
  const path = tree.inodes.get(inode)?.path ?? 'a removed file';
  return name === undefined ? path : `${path === '/' ? '' : path}/${name}`;
}

/** A phrase such as `the truncation of /app/state.json`. The tree is that from before the change. */
export function describeChange(tree: Tree, change: Change): string {
  if ('folder' in change) {
    const named = pathIn(tree, change.folder, change.name);
    if (change.type === 'rename') return `the renaming of ${named} to ${pathIn(tree, change.toFolder, change.toName)}`;
    return `the ${change.type === 'unlink' ? 'removal' : 'creation'} of ${named}`;
  }

  const path = 'inode' in change ? pathIn(tree, change.inode) : '';
  if (change.type === 'write') return `writes to ${path}`;
  return `${change.type === 'resize' ? 'the truncation' : 'new attributes'} of ${path}`;
}
