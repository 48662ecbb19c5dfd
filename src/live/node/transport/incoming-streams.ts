/** Handles the streams that peers open: frames, and several kinds of requests. */
import { multicodec as upgradeStreamName } from '@libp2p/dcutr';
import type { Connection, Libp2p, Stream } from '@libp2p/interface';
import type { Value } from '../../../kernel/codec.ts';
import { isStrangerId } from '../../../kernel/ids.ts';
import { blobsAtOnceMax, blobStreamName, type BlobExchange } from './blob-exchange.ts';
import { directoryStreamName, type Directory } from './directory.ts';
import type { HolePunching } from './hole-punching.ts';
import type { Link } from './link.ts';
import type { SpokenProtocol, TransportLimits, TransportOptions } from './options.ts';
import { answerPulse, pulseStreamName } from './pulse.ts';
import { answerQuestions, longQuestions, streamNameOfQuestion, type Reply } from './questions.ts';
import { reachStreamName, type Reach } from './reach.ts';
import { settingsGate, settingsStreamName, type SettingsExchange } from './settings.ts';
import { streamNameOf, versionAskedFor, versionsStreamName } from './versions.ts';
import { clockStreamName } from './wall-clock.ts';

/** A peer that shuts down gracefully sends this after its last frame. */
export const goodbyeStreamName = '/orrery/goodbye/1';

/** Streams of one protocol that a peer may have open. One stream of frames may end while the next one begins. */
const frameStreamsMax = 2;
const questionStreamsMax = 2 * blobsAtOnceMax;

export interface IncomingStreamsParts {
  readonly node: Libp2p;
  readonly protocols: readonly SpokenProtocol[];
  readonly settings?: SettingsExchange | undefined;
  readonly answers?: TransportOptions['answers'] | undefined;
  readonly limits: TransportLimits;
  readonly blobs: BlobExchange;
  readonly directory: Directory;
  readonly reach: Reach;
  readonly punching: HolePunching | undefined;
  /** ms since 1970. */
  readonly wallClock: () => number;
  /** The link of a connection. Only that of a guest has none, and it is soon closed. */
  linkOf(connection: Connection): Link | undefined;
}

/** Registers the node's handlers of incoming streams with libp2p. */
export async function takeStreams(parts: IncomingStreamsParts): Promise<void> {
  const { node, protocols, settings, limits, blobs, directory, reach, punching, wallClock, linkOf } = parts;
  type Handler = (stream: Stream, link: Link, connection: Connection) => void | Promise<void>;
  const handle = (streamName: string, maxInboundStreams: number, handler: Handler): Promise<void> =>
    node.handle(
      streamName,
      async (stream, connection) => {
        const link = linkOf(connection);
        // To abort a guest's stream would end its connection before it has heard that it was removed.
        if (link === undefined) return;
        await link.pace();
        await handler(stream, link, connection);
      },
      { maxInboundStreams, runOnLimitedConnection: true },
    );
  const reply = (
    streamName: string,
    replyTo: (question: Value | undefined, link: Link, connection: Connection) => ReturnType<Reply>,
  ) =>
    handle(streamName, questionStreamsMax, (stream, link, connection) =>
      answerQuestions(stream, limits.questionTimeoutMs, (question) => replyTo(question, link, connection)),
    );

  const admits = settings && settingsGate(settings, limits.questionTimeoutMs);
  for (const protocol of protocols) {
    await handle(streamNameOf(protocol), frameStreamsMax, async (stream, link, connection) => {
      if (admits === undefined || isStrangerId(link.nodeId) || (await admits(link.nodeId, connection))) {
        link.accept(protocol.name, stream, connection);
      } else stream.abort(new Error('the settings of the peer do not fit'));
    });
  }
  if (settings !== undefined) {
    await reply(settingsStreamName, async (question, link) => {
      // A node that is ignored gets no frames, and would not learn the reason otherwise.
      if (question !== undefined && !isStrangerId(link.nodeId)) await settings.accepts(link.nodeId, question);
      return settings.own();
    });
  }
  await handle(pulseStreamName, frameStreamsMax, (stream, link, connection) =>
    answerPulse(stream, () => link.heard(connection)),
  );
  await handle(blobStreamName, questionStreamsMax, (stream, link, connection) =>
    blobs.answer(link.nodeId, stream, connection, (ref, gone) => link.grants(ref, gone)),
  );
  await reply(directoryStreamName, (question, _link, connection) => directory.reply(question, connection.remotePeer));
  await reply(versionsStreamName, (question, link) => ownVersionFor(question, link, protocols));
  await reply(goodbyeStreamName, (_question, link, connection) => {
    link.peerLeaves(connection);
    return null;
  });
  await reply(clockStreamName, wallClock);
  if (punching !== undefined) {
    await handle(upgradeStreamName, frameStreamsMax, (stream, _link, connection) =>
      punching.answer(stream, connection),
    );
  }
  await reply(reachStreamName, (question, { nodeId }, connection) =>
    isStrangerId(nodeId) ? reach.replyToStranger(question, connection) : reach.reply(question, connection.remotePeer),
  );
  for (const [name, replyTo] of Object.entries(parts.answers ?? {})) {
    await handle(streamNameOfQuestion(name), longQuestions.streamsMax, (stream, link) =>
      answerLong(stream, link, replyTo),
    );
  }
}

function ownVersionFor(question: Value | undefined, link: Link, protocols: readonly SpokenProtocol[]): number | null {
  const asked = versionAskedFor(question, protocols);
  if (asked === undefined) return null;
  link.turnAway('version');
  link.speaksOther(asked);
  return asked.ours.version;
}

function answerLong(
  stream: Stream,
  link: Link,
  replyTo: NonNullable<TransportOptions['answers']>[string],
): Promise<void> {
  // These answers may hold files that are for members only.
  const reply: Reply = (question) => (isStrangerId(link.nodeId) ? null : replyTo(link.nodeId, question ?? null));
  const { timeoutMs, bytesMax } = longQuestions;
  return answerQuestions(stream, timeoutMs, reply, bytesMax);
}
