/**
 * The acts of every node of a chain: its keys, its genesis, and the checks of what validators tell it.
 *
 * The vault keeps the validator set that the node trusts, so that no command has to repeat it. Every act takes `twin`,
 * which only an adversary sets: its second copy then has entries of its own.
 */
import type * as Schema from 'effect/Schema';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import { ActRefused, defineAct, type ActContext, type NodeSignatures } from '../../crypto/acts.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { scenarioKey } from '../../crypto/scenario-keys.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Handle } from '../../kernel/vault.ts';
import { followHead, HeadSchema, type Head } from './heads.ts';
import { digestOf, type Executed, type Header, type LedgerEvent } from './ledger/blocks.ts';
import { unbondingBlocksOf } from './ledger/execution.ts';
import { genesisEventsOf, genesisOf } from './ledger/genesis.ts';
import type { GenesisPlan } from './ledger/plan.ts';
import { entriesOf } from './ledger/state-tree.ts';
import { schemeOf, type SchemeName, type VoteScheme } from './simplex/signatures.ts';
import type { Digest, ValidatorSet } from './simplex/votes.ts';

export type KeyUse = 'account' | 'vote';
export type OfCopy = { readonly twin?: boolean };

export const handleOf = ({ twin }: OfCopy, name: string): Handle => `${twin === true ? 'twin' : 'chain'}/${name}`;

/**
 * A deployed node's secret follows from its identity: Ed25519 signs deterministically, and no act gives this signature
 * away.
 */
export const deployedSecret = (
  primitives: Primitives,
  { sign }: Pick<NodeSignatures, 'sign'>,
  use: KeyUse,
): Uint8Array => primitives.hash('SHA256', sign(encode(['orrery/chain/secret/1', use])));

/** The secret of a wallet that its owner has given to a deployed node, in place of the derived account. */
export const givenAccountHandle: Handle = 'chain/given-account';

/**
 * A deployed node has its own secrets only. In a scenario every secret follows from a name, so a workload can act for
 * any account.
 */
export function secretOf(vault: ActContext, name: string, use: KeyUse): Uint8Array {
  const { primitives } = vault;
  if (primitives.isDeployed !== true) return scenarioKey(primitives, `${name} for its ${use}`);
  if (name !== vault.get('chain/self')) throw new ActRefused('notOwnKey');
  const given = use === 'account' ? vault.get(givenAccountHandle) : undefined;
  return given instanceof Uint8Array ? given : deployedSecret(primitives, vault.signatures, use);
}

export function publicKeyOf(vault: ActContext, signatures: SchemeName, name: string, use: KeyUse): string {
  return toHex(
    schemeOf(vault.primitives, use === 'vote' ? signatures : 'ed25519').publicKey(secretOf(vault, name, use)),
  );
}

const geneses = new WeakMap<Primitives, Executed & { readonly plan: Digest }>();

/** All simulated nodes have one genesis, so the last one is kept. */
function genesisIn(vault: ActContext, plan: GenesisPlan): Executed {
  const digest = digestOf('plan', plan);
  const known = geneses.get(vault.primitives);
  if (known?.plan === digest) return known;
  const keyOf =
    (use: KeyUse) =>
    (name: string): string => {
      const key =
        vault.primitives.isDeployed === true ? plan.keys[name]?.[use] : publicKeyOf(vault, plan.signatures, name, use);
      if (key === undefined) throw new ActRefused('genesisLacksKey');
      return key;
    };
  const keys = { account: keyOf('account'), vote: keyOf('vote') };
  const genesis = { ...genesisOf(plan, keys), events: genesisEventsOf(plan, keys), plan: digest };
  geneses.set(vault.primitives, genesis);
  return genesis;
}

type Trust = { readonly chain: Digest; readonly signatures: SchemeName; readonly set: ValidatorSet };

export function trustIn(vault: ActContext, copy: OfCopy): Trust & { readonly scheme: VoteScheme } {
  const trust = vault.get(handleOf(copy, 'trust')) as Trust | undefined;
  if (trust === undefined) throw new ActRefused('chainNotOpen');
  return { ...trust, scheme: schemeOf(vault.primitives, trust.signatures) };
}

/** `account` is the node's own. `entries` and `events` describe the genesis state, if it was asked for. */
export type Opened = {
  readonly chain: Digest;
  readonly header: Header;
  readonly set: ValidatorSet;
  readonly unbondingBlocks: number;
  readonly account: string;
  readonly entries: readonly (readonly [string, Value])[];
  readonly events: readonly LedgerEvent[];
};

/** The first act of each incarnation. The node then trusts the validators of the genesis. */
export const openChain = defineAct(
  'chain/open',
  (
    input: OfCopy & { readonly self: NodeId; readonly plan: GenesisPlan; readonly withState: boolean },
    vault,
  ): Opened => {
    const {
      self,
      plan: { signatures },
    } = input;
    vault.put('chain/self', self, 'memory');
    const genesis = genesisIn(vault, input.plan);
    const { digest: chain, header, set } = genesis;
    vault.put(handleOf(input, 'trust'), { chain, signatures, set }, 'memory');
    return {
      chain,
      header,
      set,
      unbondingBlocks: unbondingBlocksOf(genesis),
      account: publicKeyOf(vault, signatures, self, 'account'),
      entries: input.withState ? entriesOf(genesis.state) : [],
      events: input.withState ? genesis.events : [],
    };
  },
);

export const trustSet = defineAct('chain/trust', (input: OfCopy & { readonly set: ValidatorSet }, vault): null => {
  const { chain, signatures } = trustIn(vault, input);
  vault.put(handleOf(input, 'trust'), { chain, signatures, set: input.set }, 'memory');
  return null;
});

/** Reads blobs of one schema, which may come from a peer. Throws `ActRefused`. */
export function blobReader<Decoded>(
  schema: Schema.Struct<Schema.Struct.Fields>,
): (vault: ActContext, ref: BlobRef) => Decoded {
  let accepts: ((value: unknown) => boolean) | undefined;
  return (vault, ref) => {
    const value = decode(vault.blobs.read(ref));
    accepts ??= makeValidator(schema, 'refused');
    if (typeof value !== 'object' || value === null || !accepts(value)) throw new ActRefused('malformedBlob');
    return value as Decoded;
  };
}

export const readHead = blobReader<Head>(HeadSchema);

/** The set after `head`. Handovers that the trusted set has left behind are skipped. Throws `ActRefused`. */
export function setAfter(
  vault: ActContext,
  copy: OfCopy,
  trusted: ValidatorSet,
  handovers: readonly BlobRef[],
  head: Head,
): ValidatorSet {
  const { scheme, chain } = trustIn(vault, copy);
  let set = trusted;
  for (const ref of [...handovers, null]) {
    const one = ref === null ? head : readHead(vault, ref);
    if (ref !== null && one.header.epoch < trusted.epoch) continue;
    const next = ref !== null && one.next === null ? 'badHandover' : followHead(scheme, chain, set, one);
    if (typeof next === 'string') throw new ActRefused(next);
    set = next;
  }
  return set;
}

/**
 * Verifies a `HeadGiven`. Gives the set that votes after the head, or null if that is the trusted one. It does not
 * change the trust: the node first tests the head's age (heads.ts, `isExpired`), and then calls `trustSet`.
 */
export const checkHead = defineAct(
  'chain/check-head',
  (input: OfCopy & { readonly handovers: readonly BlobRef[]; readonly head: Head }, vault): ValidatorSet | null => {
    const trusted = trustIn(vault, input).set;
    const set = setAfter(vault, input, trusted, input.handovers, input.head);
    return set === trusted ? null : set;
  },
);
