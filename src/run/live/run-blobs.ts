/**
 * The blob store of the process that conducts a live run. It also finds the blobs, such as models, that ended nodes
 * have left on their disks.
 */
import { BlobStore } from '../../kernel/storage/blobs.ts';
import type { NodeFolder } from '../../live/node/storage/node-folder.ts';
import { openNodeFolder } from '../../live/node/storage/open-node-folder.ts';

/** A node's disk holds several times a model's size, so each blob is read and checked only when it is asked for. */
export class RunBlobs extends BlobStore {
  readonly #folders: NodeFolder[] = [];

  /** Lets `named` find the blobs of a node that has ended, until `closeFolders`. */
  openFolder(path: string): void {
    this.#folders.push(openNodeFolder(path));
  }

  closeFolders(): void {
    for (const folder of this.#folders.splice(0)) folder.close();
  }

  override named(blob: string): Uint8Array | undefined {
    for (const { records } of this.#folders) {
      if (super.named(blob) !== undefined) break;
      const bytes = records.findBlob(blob);
      if (bytes !== undefined) this.putHashed({ blob, bytes: bytes.length }, bytes);
    }
    return super.named(blob);
  }
}
