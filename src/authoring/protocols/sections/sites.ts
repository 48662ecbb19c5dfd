/** How a section uses a site: the file or folder that only one deployed node reads, and that its key `site` names. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';

/** What only the site's owner is told. A note may begin with `warning: `. */
interface WithNotes {
  readonly notes: readonly string[];
}

/** What a site has recorded of its splits. `unrecorded` says that it has trained without a record. */
export interface HeldOutRecord {
  /** The keys that it has held out throughout its present training. */
  readonly inTraining?: readonly number[] | 'unrecorded' | undefined;
  /** On which keys it has trained in any of its trainings. */
  readonly history?: Record<'trained' | 'untrained' | 'departedGroups', readonly number[]> | 'unrecorded' | undefined;
}

interface SiteAccepted {
  /** They are added to the node's section. */
  readonly options: ValueMap;
  /** Identifies what the site holds out. Once it has trained, the node passes this to later readings as `heldOutSoFar`. */
  readonly heldOutKeys?: HeldOutRecord | undefined;
}

/** Other nodes may be told the reason in `refused`. */
export type SiteRead = WithNotes & (SiteAccepted | { readonly refused: string });

/** What a site's owner has written and installed. */
export interface SiteOwner {
  /** The site's policy.yaml, decoded; undefined if the site has no such file. */
  readonly written: ValueMap | undefined;
  /** The node key `trainer`. */
  readonly installed: readonly string[];
  /** Whether the node key `masks` is `required`. */
  readonly requiresMasks?: boolean;
  /** Whether the site runs code that the training has brought. */
  readonly hasSubmittedCode?: boolean | undefined;
  /** Where the section's program reads the site: the column that identifies persons in the site's tables, if any. */
  readonly foundPersonColumn?: string | undefined;
}

interface SitePorts {
  /** The ids of the persons whom the site's owner has erased. */
  readonly erased?: readonly string[];
  /** The time of the node's clock, such as 2030-01-31T12:00:00Z. Consents that have ended by then do not count. */
  readonly at?: string;
  /** Random bytes that only this node knows, and that it keeps. */
  readonly secret?: Uint8Array;
  readonly heldOutSoFar?: HeldOutRecord | undefined;
  readonly gunzip: (bytes: Uint8Array) => Uint8Array;
  readonly write: (bytes: Uint8Array) => BlobRef;
}

export interface SiteDefinition {
  /** The data files with the policies that a run of the section reads. They may be missing. */
  readonly simulatedPolicies: readonly string[];
  /** This site's policy in those files, as a policy.yaml writes it. Undefined if it has none. */
  readonly findSimulatedPolicy: (files: ReadonlyMap<string, Uint8Array>) => object | undefined;
  /** Applies the owner's policy to a prepared section, before any data are read or a program is started. */
  readonly admit: (prepared: ValueMap, owner: SiteOwner) => SiteRead;
  /** The options with which a node does nothing but tell the other nodes why it takes no part. */
  readonly refusing: (reason: string) => ValueMap;
  /** Left out where the section's program reads the site. */
  readonly data?: {
    /** The name of the data file that stands for a site of this name. */
    readonly fileOf: (name: string) => string;
    /** `prepared` has the options of `admit`. */
    readonly read: (prepared: ValueMap, bytes: Uint8Array, ports: SitePorts) => SiteRead;
  };
  /**
   * Why the node's program does not fit a section that was prepared elsewhere, judging by the head of its first reply.
   */
  readonly whyOtherProgram: (prepared: ValueMap, head: Readonly<Record<string, unknown>>) => string | undefined;
}
