/**
 * Gives the folder of a former member a new key, so that the site joins again where it was.
 *
 * The vault with the privacy account never moves and is never copied, so no kill can lose or double a budget. The old
 * key leaves first and the new one arrives last: in between no node starts, and `orrery node join` can be repeated.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  derivePublicKey,
  isInvitationTo,
  type RosterInvitation,
} from '../../../authoring/protocols/roster/invitation.ts';
import {
  firstKeyOf,
  keyNumberOf,
  matesOf,
  registrarKeyOf,
  registrarKeysOf,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { gitIgnoreName } from '../../../platform/git-ignore.ts';
import { matchesGlob } from '../../../platform/newer-node.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { readTextFile } from '../../../platform/text-file.ts';
import { publishDraft, syncFolder } from '../../../platform/whole-file.ts';
import { identityFileName, readKey } from '../../node/storage/identity.ts';
import {
  carrierFolderName,
  earlierMembershipsName,
  lastDefaultsName,
  ownerTokenName,
  backupTimeName,
  restoreMarkName,
  vaultMarkName,
} from '../../node/storage/node-folder.ts';
import { peekVaultFile, settleVaultFile, writeVaultFile } from '../../node/storage/vault-file.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import { allFileNames, systemFiles } from '../data/system-files.ts';
import { NodeRefused } from '../node-refused.ts';
import { parseRosterText, keptRosterName, versionsName } from './roster-store.ts';

/** What a node's folder was before an invitation. */
export interface EarlierMembership {
  /** Undefined if neither a key nor a node.yaml shows it. */
  readonly id: NodeId | undefined;
  /** The carrier that it had. */
  readonly mate?: NodeId | undefined;
  readonly isRegistrar: boolean;
  /** Absent if the key is lost, or a killed join has set it aside already. */
  readonly secret?: Uint8Array;
  /** Whether the invitation is to another network. */
  readonly changesNetwork: boolean;
}

/** What becomes of each of `allFileNames` when the id changes. */
export const namesByFate = {
  /** Archived first. */
  key: [identityFileName],
  /** Archived if the network changes, because another network may use their names again. */
  ofNetwork: systemFiles.ofNetwork,
  /** Always archived. The roster comes last, because it shows whether the network changes. */
  ofMember: [
    'records.sqlite-wal',
    'records.sqlite-shm',
    'records.sqlite',
    'journal',
    'prepared.cbor',
    lastDefaultsName,
    carrierFolderName,
    'addresses.txt',
    'settings.json',
    'control.json',
    ...systemFiles.ofMember,
    versionsName,
    keptRosterName,
  ],
  /** These belong to the site or its folder, and stay under every id. */
  kept: [
    'vault',
    'vault.new',
    'vault.with-*',
    vaultMarkName,
    ...systemFiles.kept,
    'node.lock',
    'run.lock',
    'probe',
    ownerTokenName,
    restoreMarkName,
    backupTimeName,
    earlierMembershipsName,
  ],
} as const;

/** A node does not always write these, so in a folder that it shares they may be the user's. */
const commonNames = new Set(['addresses.txt', 'settings.json', 'control.json']);

const entriesOf = (folder: string): string[] =>
  statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(folder) : [];

const isOfNode = (name: string): boolean =>
  name === gitIgnoreName || allFileNames.some((pattern) => matchesGlob(name, pattern));

/** The paths under a name that are the node's, in a folder which also has files of the user, as with `data: .`. */
function ownPathsUnder(data: string, name: string): string[] {
  if (commonNames.has(name)) return [];
  return systemFiles.ownPathsUnder(name, (path) => entriesOf(join(data, path))) ?? [name];
}

type Places = Pick<NodeConfiguration, 'data' | 'roster'>;

function signedRostersAt({ data, roster: configured }: Places): SignedRoster[] {
  return [join(data, keptRosterName), configured].filter(existsSync).flatMap((file) => {
    const roster = parseRosterText(readTextFile(file));
    return typeof roster === 'string' ? [] : [roster];
  });
}

function idOfKey(secret: Uint8Array, roster: SignedRoster): NodeId | undefined {
  const publicKey = derivePublicKey(secret, ed25519Node);
  return roster.nodes.find((entry) => entry.publicKey === publicKey)?.id;
}

/** The newest stored roster which shows that this key has redeemed the invitation. Throws `FolderRefused`. */
export function findRosterWith(
  secret: Uint8Array,
  places: Places,
  invitation: RosterInvitation,
): SignedRoster | undefined {
  // A roster under an earlier key than the invitation's is older than the invitation, and may be a thief's.
  const hasReachedKey = (roster: SignedRoster): boolean =>
    registrarKeysOf(roster)
      .slice(0, keyNumberOf(roster) + 1)
      .includes(invitation.registrar.publicKey);
  return signedRostersAt(places)
    .filter((roster) => isInvitationTo(roster, invitation) && hasReachedKey(roster))
    .sort((a, b) => b.version - a.version)
    .find((roster) => idOfKey(secret, roster) === invitation.node);
}

/** The invitation of a site that joins once more, with the key that the registrar has in that site's roster. */
export function withPresentKey(secret: Uint8Array, places: Places, invitation: RosterInvitation): RosterInvitation {
  const roster = findRosterWith(secret, places, invitation);
  if (roster === undefined) return invitation;
  const registrar = { ...invitation.registrar, publicKey: registrarKeyOf(roster) };
  return { ...invitation, registrar, firstKey: firstKeyOf(roster) };
}

/**
 * Undefined if the folder is new, or is that of the invited node. `configuredId` is the id in an existing node.yaml.
 * Throws `FolderRefused`.
 */
export function findEarlierMembership(
  places: Places,
  configuredId: NodeId | undefined,
  invitation: RosterInvitation,
): EarlierMembership | undefined {
  const { data } = places;
  const rosters = signedRostersAt(places);
  const isOfOtherNetwork = (roster: SignedRoster): boolean => !isInvitationTo(roster, invitation);
  const keyFile = join(data, identityFileName);
  if (!existsSync(keyFile)) {
    const wasMember = [earlierMembershipsName, versionsName].some((name) => existsSync(join(data, name)));
    if (!wasMember) return undefined;

    const isRegistrar = rosters.some(({ registrar }) => registrar === configuredId);
    return { id: configuredId, isRegistrar, changesNetwork: rosters.some(isOfOtherNetwork) };
  }

  const secret = readKey(keyFile);
  for (const roster of rosters) {
    const id = idOfKey(secret, roster);
    const changesNetwork = isOfOtherNetwork(roster);
    if (id !== undefined && (id !== invitation.node || changesNetwork)) {
      return { id, mate: matesOf(roster, id)[0]?.id, isRegistrar: id === roster.registrar, secret, changesNetwork };
    }
  }
  return undefined;
}

/** The steps in a node's folder, which the caller has locked. They throw `FolderRefused`. */
export class Rejoining {
  /** Where the files of the earlier membership go. */
  readonly archive: string;
  /** Where the new key waits. */
  readonly keyFolder: string;
  readonly #data: string;

  constructor(data: string, invitation: RosterInvitation) {
    // Two networks may invite the same id.
    const name = `before-${invitation.node}-${derivePublicKey(fromHex(invitation.secret), ed25519Node).slice(0, 8)}`;
    this.#data = data;
    this.archive = join(data, earlierMembershipsName, name);
    this.keyFolder = join(this.archive, 'next-key');
  }

  /** Whether an earlier call with this invitation has passed all checks, and left the folder without a key. */
  get isUnderWay(): boolean {
    return existsSync(this.keyFolder) && !existsSync(join(this.#data, identityFileName));
  }

  /** Makes the folders, which are on the disk before the new key is. */
  begin(): void {
    orRefuse('make', this.keyFolder, () => {
      mkdirSync(this.keyFolder, { recursive: true, mode: 0o700 });
      for (const folder of [this.archive, join(this.#data, earlierMembershipsName), this.#data]) syncFolder(folder);
    });
  }

  /** Moves the old key and the files of its id into the archive. `rule` is that of the node's role. */
  setAside({ changesNetwork }: EarlierMembership, rule: RecoveryRule | undefined): void {
    // Whether an unfinished write of the vault counts is noted in the records.
    settleVaultFile(this.#data);
    this.#archive(namesByFate.key);

    if (changesNetwork) {
      if (rule?.inAnotherNetwork !== undefined) this.#amendVault(rule.inAnotherNetwork);
      this.#archive(namesByFate.ofNetwork);
    }
    this.#archive(namesByFate.ofMember);
  }

  /** Puts the new key in place, after which the node can start. */
  finish(): void {
    orRefuse('write', this.#data, () => {
      publishDraft(join(this.keyFolder, identityFileName), join(this.#data, identityFileName), { flush: true });
      rmSync(this.keyFolder, { recursive: true });
    });
  }

  #archive(names: readonly string[]): void {
    orRefuse('write', this.archive, () => {
      const isShared = !readdirSync(this.#data).every(isOfNode);
      const paths = isShared ? names.flatMap((name) => ownPathsUnder(this.#data, name)) : names;
      const changed = new Set([this.archive, this.#data]);
      for (const path of paths) {
        const from = join(this.#data, path);
        const to = join(this.archive, path);
        if (!existsSync(from)) continue;

        mkdirSync(dirname(to), { recursive: true, mode: 0o700 });
        publishDraft(from, to);
        changed.add(dirname(to)).add(dirname(from));
      }
      for (const folder of changed) syncFolder(folder);
    });
  }

  #amendVault(amend: NonNullable<RecoveryRule['inAnotherNetwork']>): void {
    const entries = peekVaultFile(this.#data);
    if (entries.length === 0) return;

    const amended = amend(Object.fromEntries(entries.map(({ handle, value }) => [handle, value])));
    const kept = Object.entries(amended).map(([handle, value]) => ({ handle, value, keep: 'disk' }) as const);
    if (writeVaultFile(this.#data, kept) === undefined) return;
    throw new NodeRefused(
      `the vault in ${this.#data} cannot be written: make room on the disk, and repeat the command`,
    );
  }
}
