/**
 * The identity of a single frame as faults name it, checked against the scenario's nodes and messages.
 *
 * `worker-03#0>aggregator-00 UpdateSubmitted round=5 /0`: sender, incarnation, receiver, message
 * kind, declared key, occurrence (host/frames writes it). Whether such a frame is ever sent only the
 * run shows; names that no node has are problems here.
 */
import type { ProtocolDefinition } from '../../authoring/protocols/define.ts';
import { readFrameIdentity } from '../../host/frames.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { KeyPath } from '../problems.ts';
import { allNodes, reportUnknown, type ResolveContext } from '../resolve-context.ts';

const identityForm = 'an identity such as "worker-03#0>aggregator-00 UpdateSubmitted round=5 /0"';

/** Reports an identity that no frame of this scenario can have; returns how the others travel. */
export function checkFrameIdentity(
  identity: string,
  path: KeyPath,
  context: ResolveContext,
): ProtocolDefinition['transport'] | undefined {
  const read = readFrameIdentity(identity);
  if (read === undefined) {
    context.report(path, `expected ${identityForm}, got ${JSON.stringify(identity)}`);
    return undefined;
  }
  const { from, to, kind, keys } = read;
  const nodes = new Set(allNodes(context));
  const isSteward = (node: string): boolean =>
    context.vocabulary.stewardship?.roles.includes(parseNodeId(node)?.role ?? '') === true;
  for (const node of new Set([from, to])) {
    if (!nodes.has(node) && !isSteward(node)) reportUnknown(context, path, 'node', node, nodes);
  }
  // The sender's own words first: another role may mean another message by the same one.
  const { roles, protocols: all } = context.vocabulary;
  const protocols = [...(roles.get(parseNodeId(from)?.role ?? '')?.protocols ?? []), ...all.values()];
  const messages = protocols.flatMap((protocol) => protocol.messages);
  const message = messages.find((one) => one.kind === kind);
  if (message === undefined) {
    reportUnknown(
      context,
      path,
      'message',
      kind,
      messages.map((one) => one.kind),
    );
    return undefined;
  }
  const fields = keys
    .trim()
    .split(' ')
    .filter((part) => part !== '')
    .map((part) => part.slice(0, part.indexOf('=')));
  if (fields.join(' ') !== message.key.join(' ')) {
    const declared =
      message.key.length === 0 ? 'no key' : `the key ${message.key.map((field) => `${field}=…`).join(' ')}`;
    context.report(path, `frames of ${kind} have ${declared} in their identity`);
  }
  return protocols.find((protocol) => protocol.messages.includes(message))?.transport;
}
