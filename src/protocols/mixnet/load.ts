/**
 * Whether mixes and clients can carry the traffic that a scenario's own nodes make.
 *
 * That traffic is a sum of Poisson processes, so the number of packets in a span of time has a known mean and variance.
 * Retransmissions, and the owners' messages of a mixnet without cover traffic, are not counted.
 */
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { MixnetOptions, Workload } from './options.ts';
import { geometryFor } from './packet-acts.ts';
import { tagsPerKeyMax } from './tag-log.ts';

/** The nodes of a mixnet, and what they are configured to send. */
export interface Traffic {
  readonly options: MixnetOptions;
  /** Undefined if no client generates messages. */
  readonly workload: Workload | undefined;
  readonly mixes: number;
  readonly clients: number;
  /** The bandwidth of a node, if the network is simulated. */
  readonly bitsPerSecond: number | undefined;
}

/**
 * The number of packets after which a mix replaces its key. The other half of `tagsMax` is for senders that still use
 * the key.
 */
export const renewalThreshold = ({ tagsMax }: MixnetOptions): number => Math.ceil(tagsMax / 2);

/**
 * For how long packets may arrive under a key that has been replaced. A node hears of the new key by its next
 * announcement, and a reply block that it has made before then may need a whole round trip.
 */
export const handoverUs = ({ announceEvery, patience, layers, delay, sendEvery }: MixnetOptions): Micros =>
  announceEvery + patience + 2 * layers * delay + (sendEvery ?? 0);

const countEvents = (spanUs: Micros, meanGap: Micros | null): number => (meanGap === null ? 0 : spanUs / meanGap);

/** A count that a Poisson variable with this mean seldom exceeds: the mean and three standard deviations. */
const withMargin = (mean: number): number => Math.ceil(mean + 3 * Math.sqrt(mean));

const countMessages = (workload: Workload | undefined, spanUs: Micros): number =>
  workload === undefined ? 0 : Math.min(workload.messages, countEvents(spanUs, workload.writeEvery));

/** The mean number of packets that a mix of the narrowest layer forwards in a span of time. */
function countPackets({ options, workload, mixes, clients }: Traffic, spanUs: Micros): number {
  const { layers, sendEvery, loopEvery, mixLoopEvery } = options;
  const width = Math.floor(mixes / layers);
  // Without cover traffic, a client sends its messages and as many replies.
  const streamPackets = sendEvery === null ? 2 * countMessages(workload, spanUs) : countEvents(spanUs, sendEvery);
  const clientPackets = clients * (streamPackets + countEvents(spanUs, loopEvery));
  const otherLayersPackets = (mixes - width) * countEvents(spanUs, mixLoopEvery);
  return (clientPackets + otherLayersPackets) / width;
}

const describeNumber = (value: number): string => (value < 10 ? value.toPrecision(2) : groupDigits(Math.round(value)));
const describeSpan = (us: Micros): string => `${describeNumber(us / microsPerSecond)} s`;
const describeRate = (traffic: Traffic): string =>
  `a mix gets about ${describeNumber(countPackets(traffic, microsPerSecond))} packets a second`;

const lowerTheLoad = 'add mixes, or send less often';

function adviseOnKeys(traffic: Traffic): string | undefined {
  const { options } = traffic;
  const { tagsMax, epoch } = options;
  const epochPackets = withMargin(countPackets(traffic, epoch));
  if (epochPackets <= tagsMax) return undefined;
  const problem = `mixnet.tagsMax lets a key accept ${groupDigits(tagsMax)} packets, but ${describeRate(traffic)}`;
  const handover = handoverUs(options);
  const handoverPackets = withMargin(countPackets(traffic, handover));
  if (handoverPackets <= tagsMax - renewalThreshold(options)) return undefined;
  const tagsNeeded = 2 * handoverPackets;
  const remedy = tagsNeeded <= tagsPerKeyMax ? `raise tagsMax to ${tagsNeeded}` : 'lower delay or announceEvery';
  return (
    `${problem}. The mix replaces a key that is half full, and the other half may fill in the ` +
    `${describeSpan(handover)} that senders need to change keys (tagsFull): ${remedy}, ${lowerTheLoad}`
  );
}

/** By Little's law, a mix holds as many packets as arrive in one mean delay. */
function adviseOnQueues(traffic: Traffic): string | undefined {
  const { delay, queueMax } = traffic.options;
  const heldPackets = withMargin(countPackets(traffic, delay));
  if (heldPackets <= queueMax) return undefined;
  return (
    `mixnet.queueMax lets a mix hold ${groupDigits(queueMax)} packets, but ${describeRate(traffic)}, and its delays ` +
    `keep up to ${groupDigits(heldPackets)} of them waiting (mixFull): raise queueMax, lower delay, ${lowerTheLoad}`
  );
}

function adviseOnBandwidth(traffic: Traffic): string | undefined {
  const { options, bitsPerSecond = Infinity } = traffic;
  const neededBitsPerSecond = 8 * geometryFor(options).packetBytes * countPackets(traffic, microsPerSecond);
  if (neededBitsPerSecond <= bitsPerSecond) return undefined;
  return (
    `network.bandwidth gives a simulated node ${describeNumber(bitsPerSecond / 1e6)} Mbit/s, but ` +
    `${describeRate(traffic)}, which are ${describeNumber(neededBitsPerSecond / 1e6)} Mbit/s. Packets will wait ever longer: ` +
    `raise the bandwidth, lower mixnet.size, ${lowerTheLoad}`
  );
}

/** A client remembers the messages of an epoch, and on average receives as many as it writes. */
function adviseOnClients({ options, workload }: Traffic): string | undefined {
  const { tagsMax, epoch, sendEvery } = options;
  const writtenMessages = countMessages(workload, epoch);
  // Every other turn of a busy client is a reply.
  const receivedMessages =
    sendEvery === null ? writtenMessages : Math.min(writtenMessages, countEvents(epoch, sendEvery) / 2);
  if (receivedMessages <= tagsMax) return undefined;
  return (
    `mixnet.tagsMax lets a client accept ${groupDigits(tagsMax)} messages in an epoch, but each gets about ` +
    `${describeNumber(receivedMessages)} (tagsFull): shorten epoch, or write fewer messages`
  );
}

/** One warning for each limit that the traffic is likely to exceed. */
export function adviseOnLoad(traffic: Traffic): string[] {
  if (traffic.mixes < traffic.options.layers) return [];
  const warnings = [adviseOnKeys, adviseOnQueues, adviseOnBandwidth, adviseOnClients].map((advise) => advise(traffic));
  return warnings.filter((warning) => warning !== undefined);
}
