/**
 * A step of the client. It probes its links, ranks their routes, and moves its session. Only the client decides.
 *
 * A probe crosses a route in both directions, so it finds a silence in either, even while only the server has data. A
 * link whose probe is overdue is avoided but stays open, so a false alarm costs no more than a few repeated pieces.
 *
 * A redundant session also sends on the warm link. When one of its two links fails, the other needs no move to go on.
 */
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { DeviceReading } from '../../kernel/node/device.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import {
  dialLink,
  digestOfTicket,
  installKeys,
  signTicket,
  ticketForLink,
} from '../../protocols/tunnels/tunnel/acts.ts';
import {
  allowsCopy,
  linksWanted,
  rank,
  type Candidate,
  type Situation,
} from '../../protocols/tunnels/tunnel/choice.ts';
import type { ClientStatus, RouteStatus } from '../../protocols/tunnels/tunnel/operations.ts';
import {
  declaredOf,
  defaultRoute,
  ownBatteryOf,
  type Route,
  type RouteTimes,
  type TunnelOptions,
} from '../../protocols/tunnels/tunnel/options.ts';
import {
  backOffUs,
  patienceUs,
  silenceAfterUs,
  unmeasured,
  withFailure,
  withRoundTrip,
  type Quality,
} from '../../protocols/tunnels/tunnel/quality.ts';
import type { Parcel, TunnelRecord } from '../../protocols/tunnels/tunnel/records.ts';
import {
  isMarkedAsRedundant,
  markAsRedundant,
  whyNeverRedundant,
  type RedundancyState,
} from '../../protocols/tunnels/tunnel/redundancy.ts';
import { operateCargo } from './cargo.ts';
import { flowName, operateFlow, refusalOf, type InputOf, type OperationEvent } from './operations.ts';
import { linksInUse, newSession, type Session } from './session.ts';
import { endAtStart, linkNumber, TunnelStep, type EndNode, type EndState, type Link } from './step.ts';

/** A round trip during which the link carried more is one under load. */
const quietBytesMax = 8_192;
/** The measurements of a route count for this long after its last link. */
const freshForUs = 60 * microsPerSecond;
const fastRoundTripUsMax = 500_000;

type ClientLink = Link & {
  readonly route: number;
  readonly phase: 'dialled' | 'opened' | 'ready' | 'silent';
  readonly dialledAt: Micros;
  /** When the last probe or greeting left, and the route's count of bytes then. */
  readonly probedAt: Micros;
  readonly bytesThen: number;
  /** When the link is given up, or its probe is overdue; null while no answer is awaited. */
  readonly deadline: Micros | null;
  readonly hadGrace: boolean;
};

type RouteState = {
  readonly route: Route & { readonly address: string };
  readonly quality: Quality;
  /** In a row. */
  readonly failures: number;
  /** The end of its back-off, or when its last link closed. */
  readonly idleFrom: Micros;
  /** When the last probe that it answered left. */
  readonly provenAt: Micros;
  readonly bytes: number;
};

export type ClientState = EndState<ClientLink> & {
  routes: readonly RouteState[];
  /** The key of the session, and the server's epoch for it. */
  current: number | null;
  epoch: string | null;
  /** The route of the session's last move, and the time before which it stays there by choice. */
  route: number | null;
  staysUntil: Micros;
  /** `provenAt` of the link that the session last had. A new link of the same route does not change it. */
  provenAt: Micros;
  moves: number;
  /** The energy used until `chargedAt`. */
  joules: number;
  chargedAt: Micros;
  /** As its owner or its device has reported it. */
  battery: number;
};

export const clientAtStart: ClientState = {
  ...endAtStart,
  routes: [],
  current: null,
  epoch: null,
  route: null,
  staysUntil: 0,
  provenAt: 0,
  moves: 0,
  joules: 0,
  chargedAt: 0,
  battery: 1,
};

export function startOf(options: TunnelOptions, gateways: readonly NodeId[], joules: number): Partial<ClientState> {
  const routes =
    options.routes.length > 0 ? options.routes : gateways.map((name): Route => ({ ...defaultRoute, name }));
  const fresh = { quality: unmeasured, failures: 0, idleFrom: 0, provenAt: 0, bytes: 0 };
  return {
    joules,
    routes: routes.map((route, index) => ({
      route: { ...route, address: route.address ?? gateways[index]! },
      ...fresh,
    })),
  };
}

type Ranked = Candidate & { readonly index: number; readonly link: ClientLink | undefined };

export class Manager extends TunnelStep<ClientLink, ClientState> {
  readonly side = 'client';
  /** Whether anything happened in this step that bears on links and routes. */
  #isUnsettled = false;

  constructor(node: EndNode, state: ClientState) {
    super(node, state);
    this.state.joules += (this.#watts * (this.now - state.chargedAt)) / microsPerSecond;
    this.state.chargedAt = this.now;
  }

  opened(peer: NodeId, number: number): void {
    const link = this.linkOf(peer, number);
    if (link?.phase !== 'dialled') return;
    this.putLink({ ...link, phase: 'opened' });
    // The server of a carrier speaks first.
    if (this.node.isCarrying) return;
    this.node.vault({ what: 'exchange', about: link.id }, dialLink.call({ link: link.id, htx: this.htx }));
  }

  operate(event: OperationEvent): void {
    if (operateCargo(this, event)) return;
    const { id, name, input } = event;
    const refusal = refusalOf(this, event, 'tunnel-dial');
    if (refusal !== undefined) return this.node.decline(id, refusal);
    if (name === 'tunnel-dial') {
      return this.node.vault({ what: 'keys', operation: id }, installKeys.call(input as InputOf<typeof name>));
    }
    if (name === 'tunnel-status') return this.answer(id, this.#status());
    if (name === 'tunnel-battery') {
      this.state.battery = (input as InputOf<typeof name>).level;
      this.#isUnsettled = true;
      return this.answer(id, null);
    }
    if (name !== 'tunnel-open') return operateFlow(this, event);
    const flow = this.#current.open();
    if (typeof flow === 'string') this.decline(id, flow);
    else this.answer(id, { flow: flowName(this.#current.state.key, flow) });
  }

  get hasRoom(): boolean {
    const { link, outbox } = this.peek(this.state.current!);
    return link !== null && this.state.links[link]!.phase === 'ready' && outbox.weight < this.options.buffer;
  }

  dispatch(parcel: Parcel): void {
    this.#current.carry(parcel);
  }

  deviceRead({ batteryPercent, isPlugged }: DeviceReading): void {
    this.state.battery = isPlugged || batteryPercent === null ? 1 : batteryPercent / 100;
    this.#isUnsettled = true;
  }

  woken(): void {
    const grace = Math.ceil(this.options.silenceFloor / 4);
    const isLate = this.now - (this.state.wakeAt ?? this.now) > grace;
    this.state.wakeAt = null;
    this.#isUnsettled = true;
    for (const link of this.links) {
      if (link.deadline === null || link.deadline > this.now) continue;
      // If this node has stalled, the answer may be waiting in its own socket.
      if (isLate && !link.hadGrace) this.putLink({ ...link, deadline: this.now + grace, hadGrace: true });
      else if (link.phase === 'ready') this.#fellSilent(link);
      else this.close(link.id, link.phase === 'silent' ? 'silence' : 'noAnswer');
    }
  }

  observeAccount(): void {
    const { joules, routes } = this.state;
    this.#isUnsettled = true;
    this.node.observe('tunnel-account', {
      battery: this.#battery,
      joules,
      cost: this.#cost,
      bytes: routes.map(({ bytes }) => bytes),
    });
  }

  /**
   * A new session follows at once. Links that are opening may have greeted in the name of the former, so they close
   * too.
   */
  override endSession(key: number, reason: string): void {
    if (key !== this.state.current) return;
    super.endSession(key, reason);
    for (const { id } of this.links) this.close(id, 'sessionEnded');
    this.#beginSession();
  }

  override commit(): ClientState {
    const state = super.commit();
    const isEmpty = ownBatteryOf(this.options) !== undefined && this.#battery === 0;
    const isDone = this.workload !== undefined && state.current !== null && state.workload.unfinished === 0;
    if (isEmpty) {
      this.node.observe('tunnel-battery-empty', {
        policy: this.#situation.policy,
        seconds: this.now / microsPerSecond,
      });
    }
    if (!this.isInRun || !(isEmpty || isDone)) return state;
    this.observeAccount();
    this.node.finish();
    return state;
  }

  protected keysInstalled(): void {
    const { policy, privacyFloor, lowBattery } = this.#situation;
    const routes = this.state.routes.map(({ route }) => declaredOf(route));
    this.node.observe('tunnel-client-started', {
      policy,
      routes,
      privacyFloor,
      lowBattery,
      dwellUs: this.options.dwell,
    });
    this.#beginSession();
  }

  protected ticketDone(link: ClientLink, result: Value): void {
    const ticket = result as Uint8Array;
    if (this.isInRun) this.node.observe('tunnel-ticket-made', { ticket: digestOfTicket(ticket) });
    this.node.send(link.peer, 'Open', { link: link.number, ticket });
    this.carried(link, ticket.length);
  }

  protected handshakeDone(link: ClientLink): void {
    this.putLink({ ...link, probedAt: this.now, bytesThen: this.state.routes[link.route]!.bytes });
    this.tell(link.id, { type: 'hello', session: this.#current.state.name });
  }

  protected control(link: ClientLink, record: TunnelRecord): boolean {
    const isAwaited =
      link.session === null ? record.type === 'welcome' : record.type === 'echo' && link.deadline !== null;
    if (!isAwaited) return false;
    if (record.type === 'welcome' && record.epoch !== (this.state.epoch ??= record.epoch)) {
      this.endSession(this.state.current!, 'serverLostIt');
      return true;
    }
    if (record.type === 'welcome' && isMarkedAsRedundant(this.#current.state.name)) {
      this.#current.state.isRedundant = true;
    }
    const { route, quality, failures, bytes } = this.state.routes[link.route]!;
    const isQuiet = link.phase !== 'silent' && bytes - link.bytesThen <= quietBytesMax;
    const countsUpToUs =
      link.phase === 'silent' ? 2 * silenceAfterUs(quality, this.#timeOf(link.route, 'silenceFloor')) : Infinity;
    this.#changeRoute(link.route, {
      quality: withRoundTrip(quality, this.now - link.probedAt, isQuiet, countsUpToUs),
      failures: link.phase === 'ready' && this.now - link.dialledAt >= this.options.retryAfter ? 0 : failures,
      provenAt: link.probedAt,
    });
    if (link.id === this.#current.state.link) this.state.provenAt = link.probedAt;
    if (link.phase !== 'ready') this.node.observe('tunnel-link-ready', { route: route.name });
    this.putLink({ ...link, session: this.state.current, phase: 'ready', deadline: null });
    this.#isUnsettled = true;
    return true;
  }

  protected linkClosed(link: ClientLink, reason: string): void {
    const { route, quality, failures } = this.state.routes[link.route]!;
    this.node.observe('tunnel-link-closed', { route: route.name, reason });
    this.#isUnsettled = true;
    if (reason === 'surplus' || reason === 'sessionEnded') return this.#changeRoute(link.route, { idleFrom: this.now });
    const idleFrom = this.now + backOffUs(this.options.retryAfter, failures + 1, this.node.random());
    this.#changeRoute(link.route, { quality: withFailure(quality), failures: failures + 1, idleFrom });
  }

  protected carried(link: ClientLink, count: number): void {
    const { route, bytes } = this.state.routes[link.route]!;
    this.state.joules += (route.joulesPerMb * count) / 1e6;
    this.#changeRoute(link.route, { bytes: bytes + count });
  }

  protected settle(): void {
    if (!this.#isUnsettled || this.state.current === null) return;
    const ranked = rank(
      this.state.routes.map((_, index) => this.#candidate(index)),
      this.#situation,
    );
    const ready = ranked.filter(({ link }) => link?.phase === 'ready');
    const wanted = linksWanted(this.#situation);
    const formerLinks = linksInUse(this.#current.state);
    if (ready.length > 0) this.#prefer(ready[0]!.link!);
    if (this.#current.state.isRedundant === true) this.#chooseCopyLink(ranked, formerLinks);
    if (this.#current.state.link !== null) this.#announceLinks(formerLinks);
    if (this.options.redundant === true) this.#observeRedundancy(ranked);
    for (const { link } of ready.slice(wanted)) {
      if (link!.id !== this.#current.state.link) this.close(link!.id, 'surplus');
    }
    this.#dialBest(ranked, wanted);
    for (const link of this.links) this.#probe(link);
    const secondsLeft = ((ownBatteryOf(this.options)?.joules ?? Infinity) - this.state.joules) / this.#watts;
    if (secondsLeft < 1) this.wakeBy(this.now + Math.max(1, Math.ceil(secondsLeft * microsPerSecond)));
  }

  get #current(): Session {
    return this.session(this.state.current)!;
  }

  get #watts(): number {
    return this.links.reduce(
      (sum, { route }) => sum + this.state.routes[route]!.route.watts,
      ownBatteryOf(this.options)?.idleWatts ?? 0,
    );
  }

  get #battery(): number {
    const battery = ownBatteryOf(this.options);
    return battery === undefined ? this.state.battery : Math.max(0, 1 - this.state.joules / battery.joules);
  }

  get #cost(): number {
    return this.state.routes.reduce((sum, { route, bytes }) => sum + (route.costPerMb * bytes) / 1e6, 0);
  }

  get #situation(): Situation {
    const { policy, policyOf, lowBattery, privacyFloor } = this.options;
    return { policy: policyOf[this.node.self] ?? policy, battery: this.#battery, lowBattery, privacyFloor };
  }

  #timeOf(index: number, key: keyof RouteTimes): Micros {
    return this.state.routes[index]!.route[key] ?? this.options[key];
  }

  #beginSession(): void {
    const key = (this.state.serial += 1);
    const asksForCopies = this.options.redundant === true && this.#whyNeverRedundant() === undefined;
    const name = asksForCopies ? markAsRedundant(this.freshName()) : this.freshName();
    this.state.sessions = { [key]: newSession(key, name) };
    Object.assign(this.state, { current: key, epoch: null, route: null });
    this.workload?.begin(this.#current);
    this.#isUnsettled = true;
  }

  #changeRoute(index: number, changes: Partial<RouteState>): void {
    this.state.routes = this.state.routes.with(index, { ...this.state.routes[index]!, ...changes });
  }

  #candidate(index: number): Ranked {
    const { route, quality, idleFrom } = this.state.routes[index]!;
    const link = this.links.find((one) => one.route === index);
    const isStale = this.now - idleFrom > freshForUs;
    if (link === undefined) return { index, link, route, standing: 'cold', quality: isStale ? unmeasured : quality };
    return { index, link, route, quality, standing: link.id === this.#current.state.link ? 'active' : 'warm' };
  }

  #fellSilent(link: ClientLink): void {
    const { route, quality, failures } = this.state.routes[link.route]!;
    this.putLink({
      ...link,
      phase: 'silent',
      deadline: this.now + patienceUs(quality, this.#timeOf(link.route, 'giveUpAfter'), failures),
    });
    this.#changeRoute(link.route, { quality: withFailure(quality) });
    this.node.observe('tunnel-link-silent', { route: route.name });
  }

  /** Moves the session to this link, unless it is there, or has just come to another that works. */
  #prefer(link: ClientLink): void {
    const { state: session } = this.#current;
    const active = session.link === null ? undefined : this.state.links[session.link];
    if (active === link || (active?.phase === 'ready' && this.now < this.state.staysUntil)) return;
    const from = this.state.route === null ? undefined : this.state.routes[this.state.route];
    const failure = active === undefined ? 'closed' : 'silence';
    const why = from === undefined ? 'first' : active?.phase === 'ready' ? 'better' : failure;
    const wasCopying = link.id === session.copyLink && session.redundancy?.state === 'on';
    const silentUs = why === failure && !wasCopying ? this.now - this.state.provenAt : 0;
    const to = this.state.routes[link.route]!.route.name;
    this.node.observe('tunnel-moved', { from: from?.route.name ?? null, to, why, silentUs, battery: this.#battery });
    if (why === failure) this.node.observe('tunnel-failed-over', { ms: silentUs / 1_000 });
    // The first link to open is only the quickest, so a better one may take over at once.
    this.state.staysUntil = why === 'first' ? this.now : this.now + this.options.dwell;
    this.state.moves += why === 'first' ? 0 : 1;
    this.state.route = link.route;
    this.state.provenAt = this.state.routes[link.route]!.provenAt;
    session.link = link.id;
  }

  /** The routes on which the policy allows copies, best first. Without an active route, the best one counts as that. */
  #routesForCopies(ranked: readonly Ranked[]): Ranked[] {
    const active = ranked.find(({ link }) => link?.id === this.#current.state.link) ?? ranked[0];
    return ranked.filter((other) => other !== active && allowsCopy(active!, other, this.#situation));
  }

  /** A link that has fallen silent keeps the copies until another is ready, because the alarm may be false. */
  #chooseCopyLink(ranked: readonly Ranked[], formerLinks: readonly number[]): void {
    const { state: session } = this.#current;
    if (session.link === null) return;

    const routes = linksWanted(this.#situation) > 1 ? this.#routesForCopies(ranked) : [];
    const links = routes.flatMap(({ link }) => link ?? []);
    const chosen = links.find(({ phase }) => phase === 'ready') ?? links.find(({ id }) => formerLinks.includes(id));
    session.copyLink = chosen?.id ?? null;
  }

  /** Tells the server on which links to send, if they are not the former ones. */
  #announceLinks(formerLinks: readonly number[]): void {
    const { state: session } = this.#current;
    const links = linksInUse(session);
    if (links.length === formerLinks.length && links.every((id) => formerLinks.includes(id))) return;

    session.turn += 1;
    for (const id of links) {
      this.tell(id, { type: 'ack', next: session.expected });
      this.tell(id, { type: 'use', turn: session.turn });
    }
  }

  #whyNeverRedundant(): RedundancyState | undefined {
    const routes = this.state.routes.map(({ route }) => route);
    return whyNeverRedundant(routes, this.#situation);
  }

  /** Why the session cannot have a second route, however many answer. */
  #obstacleToRedundancy(ranked: readonly Ranked[]): RedundancyState | undefined {
    if (!isMarkedAsRedundant(this.#current.state.name)) return this.#whyNeverRedundant();
    if (linksWanted(this.#situation) < 2) return 'lowBattery';
    return this.#routesForCopies(ranked).length === 0 ? 'policy' : undefined;
  }

  #observeRedundancy(ranked: readonly Ranked[]): void {
    const former = this.#current.state.redundancy;
    const obstacle = this.#obstacleToRedundancy(ranked);
    // While the first link opens, there is nothing to tell yet.
    if (former === undefined && obstacle === undefined && this.state.epoch === null) return;

    const inUse = linksInUse(this.#current.state);
    const answering = this.links.filter(({ id, phase }) => inUse.includes(id) && phase === 'ready');
    const state = obstacle ?? (answering.length === 2 ? 'on' : 'noSecondRoute');
    const routes = state === 'on' ? answering.map(({ route }) => this.state.routes[route]!.route.name) : [];
    if (state === former?.state && routes.every((name) => former.routes.includes(name))) return;

    this.#current.state.redundancy = { state, routes };
    this.node.observe('tunnel-redundancy', { state, routes });
  }

  /** A route that has failed is tried beside the wanted ones, so that it never takes the place of one that may work. */
  #dialBest(ranked: readonly Ranked[], wanted: number): void {
    let count = 0;
    for (const { index, link } of ranked) {
      if (count === wanted) return;
      const { route, failures, idleFrom } = this.state.routes[index]!;
      if (link === undefined && this.now < idleFrom) {
        this.wakeBy(idleFrom);
        continue;
      }
      if (link?.phase === 'ready' || (failures === 0 && link?.phase !== 'silent' && !this.#isSlowToOpen(link))) {
        count += 1;
      }
      if (link !== undefined) continue;
      const id = (this.state.serial += 1);
      this.putLink({
        id,
        peer: route.standIn ?? route.address,
        number: linkNumber(this.node.incarnation, id),
        session: null,
        sent: 0,
        route: index,
        phase: 'dialled',
        dialledAt: this.now,
        probedAt: this.now,
        bytesThen: 0,
        deadline: this.now + this.#timeOf(index, 'giveUpAfter'),
        hadGrace: false,
      });
      if (this.now - idleFrom > freshForUs) this.#changeRoute(index, { quality: unmeasured });
      this.node.observe('tunnel-link-dialled', { route: route.name });
      this.node.vault({ what: 'ticket', about: id }, this.#ticketFor(id));
    }
  }

  /** Whether a link has been opening for `dialNextAfter`. If not, the client wakes then. */
  #isSlowToOpen(link: ClientLink | undefined): boolean {
    const { dialNextAfter } = this.options;
    if (dialNextAfter === undefined) return false;

    const slowAt = (link?.dialledAt ?? this.now) + dialNextAfter;
    if (this.now < slowAt) this.wakeBy(slowAt);
    return this.now >= slowAt;
  }

  #ticketFor(link: number): VaultCall {
    const { node, htx } = this;
    if (!node.isCarrying) return ticketForLink.call({ profile: htx.profile, wallUs: node.now() });
    const ends = { client: node.self, server: node.known['tunnel-server']![0]! };
    return signTicket.call({ link, ends, htx, wallUs: node.now() });
  }

  /** Frequent probes hasten the move to another route, but those of a few clients fill a narrow line. */
  #probePeriodUs(link: ClientLink): Micros {
    const { routes } = this.state;
    const isInUse = linksInUse(this.#current.state).includes(link.id);
    const usualUs = this.#timeOf(link.route, isInUse ? 'probeEvery' : 'probeSpareEvery');
    const isSlow = (routes[link.route]!.quality.rttUs ?? 0) > fastRoundTripUsMax;
    return isSlow || routes.length === 1 ? Math.max(usualUs, this.options.probeSlowEvery ?? 0) : usualUs;
  }

  #probe(link: ClientLink): void {
    if (link.deadline !== null) return this.wakeBy(link.deadline);
    const dueAt = link.probedAt + this.#probePeriodUs(link);
    if (this.now < dueAt) return this.wakeBy(dueAt);
    const { quality, bytes } = this.state.routes[link.route]!;
    const deadline = this.now + silenceAfterUs(quality, this.#timeOf(link.route, 'silenceFloor'));
    this.putLink({ ...link, probedAt: this.now, bytesThen: bytes, deadline, hadGrace: false });
    this.tell(link.id, { type: 'probe' });
    this.wakeBy(deadline);
  }

  #status(): ClientStatus {
    const routes = this.state.routes.map(({ route, quality, failures, idleFrom, bytes }, index): RouteStatus => {
      const { link, standing } = this.#candidate(index);
      const spare = link !== undefined && link.id === this.#current.state.copyLink ? 'copying' : 'warm';
      const ready = standing === 'active' ? 'active' : spare;
      const withLink = { dialled: 'opening', opened: 'opening', silent: 'silent', ready } as const;
      const state = link === undefined ? (this.now < idleFrom ? 'waiting' : 'idle') : withLink[link.phase];
      return { name: route.name, state, rttUs: quality.rttUs, failures, bytes };
    });
    return {
      policy: this.#situation.policy,
      active: routes.find(({ state }) => state === 'active')?.name ?? null,
      ...(this.options.redundant === true && { redundancy: this.#current.state.redundancy?.state ?? 'noSecondRoute' }),
      routes,
      moves: this.state.moves,
      flows: this.#current.flowCount,
      unacknowledgedBytes: this.#current.state.outbox.weight,
      battery: this.#battery,
      cost: this.#cost,
    };
  }
}
