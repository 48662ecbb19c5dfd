/** How a section uses a site: the file or folder that only one deployed node reads, and that its key `site` names. */
import type { BlobRef } from '../kernel/blobs.ts';
import type { ValueMap } from '../kernel/codec.ts';

export type SiteRead =
  /** `options` are added to the node's section. The note is for its owner. */
  | { readonly options: ValueMap; readonly note: string }
  /** Other nodes may hear `refused`, but not `detail`. */
  | { readonly refused: string; readonly detail: string };

interface SitePorts {
  readonly gunzip: (bytes: Uint8Array) => Uint8Array;
  readonly write: (bytes: Uint8Array) => BlobRef;
}

export interface SiteDefinition {
  /** The options with which a node only tells the others why it takes no part. */
  readonly refusing: (reason: string) => ValueMap;
  /** Left out where the section's program reads the site. */
  readonly data?: {
    /** The name of the data file that stands for a site of this name. */
    readonly fileOf: (name: string) => string;
    readonly read: (prepared: ValueMap, bytes: Uint8Array, ports: SitePorts) => SiteRead;
  };
  /** Why the node's program, by the head of its first reply, does not fit a section that was prepared elsewhere. */
  readonly whyOtherProgram: (prepared: ValueMap, head: Readonly<Record<string, unknown>>) => string | undefined;
}
