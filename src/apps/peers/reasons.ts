/** Explains the one-word reasons with which the role, its host and its transport decline an operation. */
import { textBytesMax } from '../../protocols/peers/chat/messages.ts';
import { OperationRefused, type RefusalKind } from './refused.ts';

const otherKey =
  'the node at that address did not prove the dialled key: ask for a new invitation, and compare fingerprints';
const unreachable = 'the peer cannot be reached: check its address, and any firewall or router between you';
const unknown = 'no such peer is known: "orrery peer list" shows names and fingerprints';
const broken = 'the connection broke: try again';
const diskFailed = 'the node cannot write to its folder: check the disk';

const words: ReadonlyMap<string, string> = new Map(
  Object.entries({
    aborted: 'the node did not answer in time; the operation may still take effect',
    nodeStopped: 'the node has stopped or is restarting',
    tooManyOperations: 'too many operations at once: wait for one to end',
    tooLarge: 'the input is too large',
    deviceFailed: 'the computation was interrupted, as it is when an installed bundle changes: try again',
    saveFailed: diskFailed,
    diskFull: diskFailed,
    noIdentity: 'the node can neither load nor store its key: check the disk, and the file "vault" in its folder',

    unknownPeer: unknown,
    keyRequired: 'give an invitation, or the name of a peer that "orrery peer list" shows',
    ownKey: "this is the node's own key; a second peer on this machine needs its own --data",
    nameTaken: 'another key has this name: choose another name, or remove that peer',
    keyHasAnotherName: 'this key is being stored under another name: try again',
    tooManyContacts: 'the list of peers is full: remove one',
    noAddress: 'the address of this peer is unknown: use its invitation, or wait until it calls',
    notFound:
      'no seed knows an address at which this peer answers: it must run with --discover too, and ' +
      '"orrery peer status" must show a connected seed at both ends',
    wrongKey: otherKey,
    notAuthentic: otherKey,
    badKey: 'this is not a usable public key: ask for a new invitation',
    otherHandshake: 'the peer uses another handshake: "orrery peer encryption get" must show the same at both ends',
    otherVersion: 'the peer speaks another version of the protocol',
    notAllowed: 'the peer does not accept this node',
    tooManyConnections: 'one of the nodes has reached its limit of connections',
    banned: 'the peer has banned this address for a time',
    keyBanned: 'one node has banned the other for a time',
    handshakeTimeout: 'the peer did not complete the handshake in time',

    refused: 'the connection was refused: check that the peer is running at that address',
    unreachable,
    timeout: unreachable,
    reset: broken,
    closed: broken,
    localAddress:
      'the announced address of this peer is in a local network where it was not met: to allow the address, ' +
      'find it in "orrery peer list" and run "orrery peer key-exchange accept NAME --address ADDRESS"',
    needsProxy: 'an onion address needs Tor: set its SOCKS5 port with "orrery peer proxy set"',
    proxyUnreachable:
      'the proxy cannot be reached, and the node never dials around it: "orrery peer proxy get" shows it',
    proxyRefused: 'the proxy refused the login or could not reach the peer',
    proxyTimeout: 'the proxy did not answer in time',
    proxyMalformed: 'the proxy does not speak SOCKS5',

    unknownChat: 'no such chat is open: "orrery peer chat history" lists them',
    chatClosed: 'the chat has ended',
    tooManyChats: 'too many chats are open: close one',
    badMembers: 'name each member once',
    textTooLong: `a message has at most ${textBytesMax} bytes`,
    tooManyUnsent: 'too many messages wait for a member: wait until it returns, or close the chat',
    afterNeedsChat: '"after" counts the messages of one chat: name that chat',
    unknownIndex: '"after" is beyond the last message of the chat',
  }),
);

const kinds: ReadonlyMap<string, RefusalKind> = new Map([
  ['aborted', 'unavailable'],
  ['nodeStopped', 'unavailable'],
  ['tooManyOperations', 'busy'],
  ['tooLarge', 'tooLarge'],
  ['badInput', 'invalid'],
]);

const ownBundleAdvice =
  '; a coordinator trains too, so it installs the archive that it sent with "orrery peer bundle install --tar FILE"';

/**
 * Turns a reason into a refusal. A reason that is already a sentence stays as it is, except for the cause of a failed
 * dial and a missing model.
 */
export function makeRefusalFromReason(reason: string): OperationRefused {
  const explained = reason
    .replaceAll(/it cannot be reached(?= \((\w+)\))/gu, (plain, cause: string) => words.get(cause) ?? plain)
    .replace(/^the peer's owner has not allowed the model (?!(?:softmax|mlp|cnn|layers) ).*/u, `$&${ownBundleAdvice}`);
  const message = reason.includes(' ') ? explained : `${words.get(reason) ?? 'the operation was declined'} (${reason})`;
  return new OperationRefused(kinds.get(reason) ?? 'declined', message, reason);
}
