/**
 * Lets a site that has not yet joined ask the registrar one question through a tunnel. It starts a temporary
 * tunnel-client for that question.
 */
import { join } from 'node:path';
import { secretOfMate } from '../../../authoring/protocols/roster/invitation.ts';
import type { QuestionFailure } from '../../../authoring/protocols/roster/messages.ts';
import { peerOfEntry } from '../../../authoring/protocols/roster/signed-roster.ts';
import { observing } from '../../../kernel/properties.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { unconducted, type NodeReport } from '../../../live/node/host/orders.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { rosterQuestion } from '../../../live/node/transport/changing-roster.ts';
import type { Transport } from '../../../live/node/transport/transport.ts';
import { noRunner } from '../../../live/service/incarnation.ts';
import type { FirstContact } from '../../../live/service/live-services.ts';
import type { AnswerOfPeer } from '../../../live/service/membership/live-steward.ts';
import { specificationOf, wallClock, type LiveNetwork } from '../../../live/service/network/live-network.ts';
import { MemberLinks } from '../../../live/service/network/member-links.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { startRosterNode } from '../../../live/service/start/roster-node.ts';
import { startMember } from '../../../live/service/start/start-member.ts';
import { temporaryPlace } from '../../../platform/guard.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import type { TunnelData } from '../../../protocols/tunnels/tunnel/observations.ts';
import type { TunnelOptions } from '../../../protocols/tunnels/tunnel/options.ts';
import { loadRoute } from '../../../scenario/machines/route-scenario.ts';
import { problemText } from '../../../scenario/problems.ts';

const { isKind } = observing<TunnelData>();

/** Throws `NodeRefused` for a route that cannot be used, or if the tunnel-client crashes. */
export async function askThroughTunnel(contact: FirstContact): Promise<AnswerOfPeer> {
  const place = temporaryPlace('route');
  try {
    return await askIn(await loadNetwork(contact, place.path), contact);
  } finally {
    place.remove();
  }
}

async function loadNetwork({ route, mate, options }: FirstContact, folder: string): Promise<LiveNetwork> {
  const machine = { node: options.id, mate, registrar: options.peers[0]!.id, source: 'the invitation', folder };
  const loaded = await loadRoute(route, machine);
  if (loaded.kind === 'refused') throw new NodeRefused(loaded.problems.map(problemText).join('\n'));

  const { scenario, registry } = loaded;
  const casting = { scenario, registry, sections: scenario.sections, peers: (route.contacts ?? []).map(peerOfEntry) };
  const shared = new BlobStore(sha256Node);
  return { ...casting, shared, sharedFolder: folder, medium: 'tcp', now: wallClock(), code: '' };
}

async function askIn(network: LiveNetwork, contact: FirstContact): Promise<AnswerOfPeer> {
  const { mate, options, question, signal, warn } = contact;
  const { proxy, networkKey } = options;
  const links = new MemberLinks();
  const watch = new RouteWatch(network);
  const problems: string[] = [];
  const log = (line: string): void => void problems.push(line);
  const client = await startRosterNode(network, {
    specification: specificationOf(network, mate),
    folder: join(network.sharedFolder!, mate),
    folderOptions: { secret: secretOfMate(options.secret, mate), keepsJournal: false },
    runnerFor: () => noRunner,
    standing: unconducted,
    isDeployed: true,
    links,
    watcher: watch,
    report: watch.report,
    transportOptions: {
      listen: [],
      log,
      proved: watch.proved,
      ...(proxy && { proxy }),
      ...(networkKey && { networkKey }),
    },
  });

  let passenger: Transport | undefined;
  try {
    passenger = await startPassenger(network, contact, links);
    const over = AbortSignal.any([signal, watch.failed.signal]);
    const [answer] = await Promise.allSettled([passenger.ask!(options.peers[0]!.id, rosterQuestion, question, over)]);
    if (answer.status === 'fulfilled') return { body: answer.value };

    if (watch.crash !== undefined) throw new NodeRefused(`${mate} has crashed on this machine: ${watch.crash}`);
    if (watch.failure === 'unreachable') problems.forEach(warn);
    return { body: null, failure: watch.failure };
  } finally {
    await passenger?.abort();
    await client.node.kill();
    client.folder.close();
  }
}

/** The transport of the invited node, without an actor. */
async function startPassenger(network: LiveNetwork, contact: FirstContact, links: MemberLinks): Promise<Transport> {
  const transport = await startMember(network, contact.options, {
    links,
    isDeployed: true,
    host: {
      specification: { ...specificationOf(network, contact.mate), id: contact.options.id },
      blobsOf: () => ({ blobsMax: 0, bytesMax: 0 }),
      operate: async () => ({ declined: 'unknownOperation' }),
      observed: () => {},
    },
    startDirect: () => Promise.reject(new Error('a passenger opens no socket')),
  });
  transport.begin!();
  return transport;
}

/** Concludes from the client's links why a question has no answer. */
class RouteWatch implements NodeWatcher {
  /** Aborts when as many links have failed as there are routes, and so has each dialled route; or at a crash. */
  readonly failed = new AbortController();
  /** Why the client has crashed, if it has. */
  crash: string | undefined;
  /** Whether the latest link of each route has failed. The first link counts as sound while it opens. */
  readonly #hasFailed = new Map<string, boolean>();
  readonly #inputTypes = new Set<string>();
  #attemptsLeft: number;
  #hasMetGateway = false;
  #wasReady = false;

  constructor({ scenario }: LiveNetwork) {
    const { routes } = scenario.sections['tunnels'] as TunnelOptions;
    this.#attemptsLeft = routes.length > 0 ? routes.length : (scenario.nodes['gateway']?.length ?? 0);
  }

  get failure(): QuestionFailure {
    if (this.#wasReady) return 'broken';
    const isRefusedByGateway = this.#hasMetGateway && !this.#inputTypes.has('linkUp');
    return isRefusedByGateway || this.#inputTypes.has('Refused') ? 'refused' : 'unreachable';
  }

  /** A gateway has proved its key. It then closes the connection of a key that it does not admit. */
  readonly proved = (): void => void (this.#hasMetGateway = true);

  readonly report = (report: NodeReport): void => {
    if (report.kind !== 'ended' || report.how !== 'crashed') return;
    this.crash = report.words;
    this.failed.abort();
  };

  readonly wrote: NodeWatcher['wrote'] = (entry) => {
    if (entry.entry === 'input') this.#inputTypes.add(entry.input.event.type);
    if (entry.entry !== 'observed') return;

    if (isKind(entry, 'tunnel-link-dialled')) {
      if (!this.#hasFailed.has(entry.data.route)) this.#hasFailed.set(entry.data.route, false);
    } else if (isKind(entry, 'tunnel-link-ready')) {
      this.#hasFailed.set(entry.data.route, false);
      this.#wasReady = true;
    } else if (isKind(entry, 'tunnel-link-closed')) {
      this.#hasFailed.set(entry.data.route, true);
      this.#attemptsLeft -= 1;
    }
  };

  settled(): void {
    if (this.#attemptsLeft <= 0 && [...this.#hasFailed.values()].every(Boolean)) this.failed.abort();
  }
}
