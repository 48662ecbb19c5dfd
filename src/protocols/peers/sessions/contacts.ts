/** How peers and links are named. */
import * as Schema from 'effect/Schema';
import { announcedLink, mayDial, rangeOf, type AddressRange } from '../../../kernel/network/address-ranges.ts';

/**
 * A node's own name for a key: the node id in a scenario, otherwise the name that the owner gave, or the key's
 * fingerprint. A peer has no say in its name, so it cannot capture another's. Between nodes, only keys identify peers.
 */
export type PeerName = string;

export type Contact = {
  readonly name: PeerName;
  /** The X25519 public key, in hexadecimal. */
  readonly key: string;
  /** The link to dial; null for a peer that can only call. */
  readonly address: string | null;
  /** Where the peer that announced `address` was met. Absent if the owner gave the address. */
  readonly metIn?: AddressRange;
  /** Another peer vouched for it, and the owner has not accepted it. It is never saved. */
  readonly introduced?: true;
};

export const onlyIntroduced = (peer: PeerName): string =>
  `${peer} is known only from a group chat; compare fingerprints, and make it a contact with keyExchange.accept`;

export const contactsMax = 1_000;

const text = (pattern: RegExp, expected: string): Schema.Codec<string> =>
  Schema.String.check(Schema.isPattern(pattern, { expected }));

export const PeerNameSchema: Schema.Codec<string> = text(
  /^[A-Za-z0-9][\w.-]{0,63}$/u,
  'up to 64 letters, digits, dots and dashes',
);
export const KeySchema: Schema.Codec<string> = text(/^[0-9a-f]{64}$/u, 'a public key of 64 hexadecimal digits');
/** With a proof, a caller shows that it knows the secret of an invitation. The role only passes it to its owner. */
export const proofDigits = 32;
export const ProofSchema: Schema.Codec<string> = text(
  new RegExp(`^[0-9a-f]{${proofDigits}}$`, 'u'),
  `${proofDigits} hexadecimal digits`,
);
export const AddressSchema: Schema.Codec<string> = text(
  /^[\w.:/[\]~%-]{1,300}$/u,
  'an address such as ws://host:9091/ws',
);

/**
 * Whether an address that a peer has told may be dialled. With a path of its choice, a peer could make this node
 * request any URL.
 */
export const isPlainAddress = (address: string): boolean =>
  /^(?:[\w.:[\]-]{1,290}|ws:\/\/[\w.:[\]-]{1,290}(?:\/ws)?)$/u.test(address);

export const handshakes = ['hardened', 'compatible'] as const;
export const chatModes = ['ratchet', 'symmetric', 'rsa', 'none'] as const;

export type Encryption = { readonly handshake: (typeof handshakes)[number]; readonly mode: (typeof chatModes)[number] };

/**
 * A link is the `to` or `from` of a frame, and proves nothing. A transport that accepts strangers names their
 * connections `ADDRESS#NUMBER`; limits apply to the address.
 */
export function addressOf(link: string): string {
  const mark = link.indexOf('#');
  return mark < 0 ? link : link.slice(0, mark);
}

export type Route = Pick<Contact, 'address' | 'metIn'>;

/** The route to an address that a peer has told. Without a colon, it is a node's name in a scenario. */
export const announcedRoute = (address: string | null, metIn: AddressRange): Route =>
  address?.includes(':') === true ? { address, metIn } : { address };

/** The route that the caller of a session has announced. */
export const callerRoute = ({ address, link }: Route & { readonly link: string }): Route =>
  announcedRoute(address, rangeOf(addressOf(link)));

export const linkTo = (address: string, metIn: AddressRange | undefined): string =>
  metIn === undefined ? address : announcedLink(address, metIn);

/** A node passes on no address that it would not dial itself. */
export const sharedAddress = ({ address, metIn }: Route): string | null =>
  address === null || metIn === undefined || mayDial(rangeOf(address), metIn) ? address : null;
