/**
 * The owners of a simulated network with invitations: they deploy it, hand invitations over, and call its stewards.
 *
 * An owner waits for a machine that is down, and repeats a command that a fault has broken, until the call's time is
 * over. Only a command that would take effect twice is left with an unknown outcome.
 */
import type { OperationDefinitions } from '../../authoring/actors/define.ts';
import { vaultSignatureScheme } from '../../authoring/protocols/roster/acts.ts';
import {
  invitationSecondsDefault,
  formatRosterInvitation,
  invitedEntries,
  newInvitation,
  parseRosterInvitation,
  derivePublicKey,
  secretOfMate,
} from '../../authoring/protocols/roster/invitation.ts';
import { OperationDeclined } from '../../authoring/protocols/roster/operation-declined.ts';
import { membershipStatusOf } from '../../authoring/protocols/roster/roster-changes.ts';
import {
  findRosterEntry,
  keyNumberOf,
  memberIdsOf,
  firstKeyOf,
  registrarKeyOf,
  roleOf,
  signRoster,
  type RosterEntry,
  type SignedRoster,
} from '../../authoring/protocols/roster/signed-roster.ts';
import { deriveSpareKeys, replaceRegistrarKey, spareSecretOf } from '../../authoring/protocols/roster/spare-keys.ts';
import { openOperation } from '../../authoring/protocols/roster/supervision.ts';
import { secretBytes } from '../../crypto/identity.ts';
import type { OwnerOperation, OperationOutcome } from '../../host/operations.ts';
import { seededBytes } from '../../host/vault-ports.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs } from '../../kernel/time.ts';
import type { SimSupervisor } from './supervisor.ts';

/** A command that an owner has yet to complete. */
type OwnerCommand = {
  readonly id: string;
  /** False for a join that no line of the scenario has asked for. */
  readonly isCall: boolean;
  readonly node: NodeId;
  readonly name: string;
  readonly input: ValueMap;
  readonly attempts: number;
  readonly isUnderWay: boolean;
};

type State = {
  /** The roster.json beside each node's configuration, from `deploy` or `join`. No fault harms it. */
  readonly rosterFiles: Readonly<Record<NodeId, SignedRoster>>;
  /** The texts of the newest invitations, by their nodes. */
  readonly invitations: Readonly<Record<NodeId, string>>;
  /** The nodes whose stewards take operations. */
  readonly open: readonly NodeId[];
  /** The commands that are not yet complete. Checkpoints hold this name. */
  readonly errands: readonly OwnerCommand[];
};

const join = 'roster.join';
const invite = 'roster.invite';
const prepareKeys = 'roster.prepareKeys';
const replaceKey = 'roster.replaceKey';

/** An operation that is declined for one of these reasons has changed nothing, and may succeed when it is repeated. */
const transientDeclines = new Set(['nodeStopped', 'diskFailed', 'notStored', 'alreadyJoining', 'catchingUp']);

/** A simulated address only tells stewards that a node can be dialled. */
const addressOf = (id: NodeId): Pick<RosterEntry, 'addresses'> => ({ addresses: [`/dns/${id}/tcp/4001`] });

const attemptOf = ({ id, attempts }: OwnerCommand): string => `${id}/${attempts}`;

export class Owners {
  readonly operations: OperationDefinitions;
  readonly #supervisor: SimSupervisor;
  #state: State = { rosterFiles: {}, invitations: {}, open: [], errands: [] };

  constructor(supervisor: SimSupervisor) {
    this.#supervisor = supervisor;
    this.operations = supervisor.network.operations;
  }

  #set(changes: Partial<State>): void {
    this.#state = { ...this.#state, ...changes };
  }

  #drawSecret(name: string): Uint8Array {
    return seededBytes(this.#supervisor.parts.chance.fixedKey(name), secretBytes);
  }

  get #recoveryKey(): Uint8Array {
    return this.#drawSecret('recovery key');
  }

  /** How often the coordinator has replaced the registrar's key. */
  get keyNumber(): number {
    const file = this.#state.rosterFiles[this.#supervisor.network.registrar];
    return file === undefined ? 0 : keyNumberOf(file);
  }

  #secretOf(id: NodeId): Uint8Array {
    if (id === this.#supervisor.network.registrar && this.keyNumber > 0) {
      return spareSecretOf(this.#recoveryKey, firstKeyOf(this.roster), this.keyNumber);
    }
    const site = this.#supervisor.network.sites.find(({ mates }) => mates.includes(id));
    return site === undefined ? this.#drawSecret(`${id} key`) : secretOfMate(this.#secretOf(site.node), id);
  }

  publicKeyOf(id: NodeId): string {
    return derivePublicKey(this.#secretOf(id), vaultSignatureScheme(this.#supervisor.parts));
  }

  get #registrarsClockMs(): number {
    const { network, parts } = this.#supervisor;
    return Math.floor(this.#supervisor.stewardOf(network.registrar).clock.wall(parts.timeline.now) / microsPerMs);
  }

  /** What `orrery node roster` has last shown at the registrar. */
  get roster(): SignedRoster {
    const { registrar } = this.#supervisor.network;
    const { roster } = this.#supervisor.stateOf(registrar);
    return roster !== null && keyNumberOf(roster) >= this.keyNumber ? roster : this.#state.rosterFiles[registrar]!;
  }

  #membershipOf(id: NodeId): ReturnType<typeof membershipStatusOf> | undefined {
    const entry = findRosterEntry(this.roster, id);
    return entry && membershipStatusOf(entry, this.#registrarsClockMs);
  }

  /** Sets `keepsScenario` for roles that get no submitted work. These are carriers and, in a simulation, proxies. */
  #termsOfRoles(): SignedRoster['roles'] {
    const { network, work, ids } = this.#supervisor;
    const terms = Object.entries(network.roles).map(([role, ofRole]) => {
      const keepsScenario = ids.some((id) => roleOf({ id }) === role && work?.controls(id) === false);
      return [role, { ...ofRole, ...(keepsScenario && { keepsScenario }) }];
    });
    return Object.fromEntries(terms);
  }

  /** Does what `orrery deploy --invite` does. */
  deploy(): void {
    const { registrar, founders, invited, placeOf } = this.#supervisor.network;
    const scheme = vaultSignatureScheme(this.#supervisor.parts);
    const members = founders.map((id): RosterEntry => {
      const { isDialled, ...machine } = placeOf(id);
      return { id, publicKey: this.publicKeyOf(id), ...(isDialled && addressOf(id)), ...machine };
    });
    const terms = {
      registrar: members.find(({ id }) => id === registrar)!,
      expiresMs: this.#registrarsClockMs + invitationSecondsDefault * 1_000,
    };
    const invitations = invited.map((site) =>
      newInvitation({ ...site, ...terms }, this.#drawSecret(`${site.node} invitation`)),
    );

    const nodes = [...members, ...invitations.flatMap((invitation) => invitedEntries(invitation, scheme))];
    const roles = this.#termsOfRoles();
    const roster = signRoster(scheme.signerOf(this.#secretOf(registrar)), { version: 1, registrar, roles, nodes });
    this.#set({
      rosterFiles: Object.fromEntries(founders.map((id) => [id, roster])),
      invitations: Object.fromEntries(
        invitations.map((invitation) => [invitation.node, formatRosterInvitation(invitation)]),
      ),
    });
  }

  /** A site keeps the first roster that has its key. */
  keepRoster(id: NodeId, roster: SignedRoster): void {
    this.#set({ rosterFiles: { [id]: roster, ...this.#state.rosterFiles } });
  }

  /** Gives a steward that has just started its key and its roster. */
  open(id: NodeId): void {
    const input = {
      secret: this.#secretOf(id),
      networkKey: registrarKeyOf(this.roster),
      roster: this.#state.rosterFiles[id] ?? null,
      isNew: this.#supervisor.stewardOf(id).hosted.incarnation === 0,
    };
    this.#supervisor.operate(id, { ...openOperation, id: openOperation.name, input });
  }

  /** Takes a call of the scenario. */
  deliver(node: NodeId, operation: OwnerOperation): void {
    const { id, name, input } = operation;
    const outcome = this.#supervisor.work?.callOwner(node, operation);
    if (outcome !== undefined) return this.#supervisor.parts.later().calls!.driver.answered(id, outcome);

    this.#add({ id, isCall: true, node, name, input });
    this.advance();
  }

  #add(command: Omit<OwnerCommand, 'attempts' | 'isUnderWay'>): void {
    this.#set({ errands: [...this.#state.errands, { ...command, attempts: 0, isUnderWay: false }] });
  }

  #replace(command: OwnerCommand, ...next: OwnerCommand[]): void {
    this.#set({ errands: this.#state.errands.flatMap((one) => (one === command ? next : [one])) });
  }

  #end(command: OwnerCommand, outcome: OperationOutcome, shown?: Value): void {
    this.#replace(command);
    if (command.isCall) this.#supervisor.parts.later().calls!.driver.answered(command.id, outcome, shown);
  }

  #isJoining(id: NodeId): boolean {
    return this.#state.errands.some(({ node, name }) => node === id && name === join);
  }

  /** Whether a site has an open invitation, and needs no call to redeem it. A restored registrar may have reopened it. */
  wantsToJoin(id: NodeId): boolean {
    const { rosterFiles } = this.#state;
    const isWilling = id in rosterFiles || !this.#supervisor.network.joinsOnCall.includes(id);
    const isRunning = this.#supervisor.stateOf(id).end !== 'removed';
    return isWilling && isRunning && this.#membershipOf(id) === 'invited' && this.#holdsInvitation(id);
  }

  /** Whether a site has the invitation that the registrar lists, and not one that was signed before or after it. */
  #holdsInvitation(id: NodeId): boolean {
    const invitation = parseRosterInvitation(this.#state.invitations[id] ?? '');
    if (typeof invitation === 'string') return false;

    const key = derivePublicKey(fromHex(invitation.secret), vaultSignatureScheme(this.#supervisor.parts));
    return findRosterEntry(this.roster, id)?.invitation?.key === key;
  }

  /** Begins or repeats all that can be done now. */
  advance(): void {
    const { network, parts, ids } = this.#supervisor;
    for (const { node, mates } of network.sites) {
      if (this.wantsToJoin(node) && !this.#isJoining(node)) {
        this.#add({ id: `join:${node}`, isCall: false, node, name: join, input: {} });
      }
      // The carrier has to run before its own steward can get a roster.
      if (!this.#isJoining(node) && !(node in this.#state.rosterFiles)) continue;
      for (const mate of mates) if (this.#state.open.includes(mate)) this.#supervisor.run(mate);
    }

    for (const command of this.#state.errands.filter(({ isUnderWay }) => !isUnderWay)) {
      const { id, isCall, node } = command;
      if (isCall && parts.later().calls!.driver.nodeOf(id) === undefined) this.#replace(command);
      else if (!ids.includes(node)) this.#end(command, { declined: 'unknownOperation' });
      else if (this.#supervisor.stateOf(node).end === 'removed') this.#end(command, { declined: 'nodeDown' });
      else if (command.name !== replaceKey && this.#state.open.includes(node)) this.#attempt(command);
    }
  }

  /**
   * Does what `orrery node key replace` does, if a call asks for that, also while the registrar is down. Gives the
   * nodes that must start again: the registrar, and those that can learn its new key only from their file of the roster.
   */
  replaceKeyIfAsked(): NodeId[] {
    const { network, parts, ids } = this.#supervisor;
    const { registrar, founders } = network;
    const { errands, rosterFiles, open } = this.#state;
    const command = errands.find(({ name }) => name === replaceKey || name === prepareKeys);
    if (command?.name !== replaceKey) return [];

    const kept = [this.roster, ...founders.flatMap((id) => this.#supervisor.stateOf(id).roster ?? [])];
    const newest = kept.reduce((best, one) => (one.version > best.version ? one : best));
    try {
      if (command.node !== registrar) throw new OperationDeclined('notRegistrar', `name ${registrar}`);
      const spare = { recovery: this.#recoveryKey, number: this.keyNumber + 1 };
      const { roster, expired } = replaceRegistrarKey(newest, spare, vaultSignatureScheme(parts));
      // The command writes the roster of the whole deployment. The coordinator also sends it to each site whose join was
      // cut off after the registrar had signed the site in.
      const cutOff = memberIdsOf(roster).filter((id) => !(id in rosterFiles));
      const written = Object.fromEntries([...founders, ...cutOff].map((id) => [id, roster]));
      this.#set({ rosterFiles: { ...rosterFiles, ...written } });
      this.#end(command, { result: { version: roster.version } });

      // The coordinator sends the sites that have yet to join new invitations, which name the new key.
      for (const role of expired) {
        this.#add({
          id: `invite:${role}:${roster.version}`,
          isCall: false,
          node: registrar,
          name: invite,
          input: { role },
        });
      }
      for (const id of ids) if (open.includes(id) && !(id in this.#state.rosterFiles)) this.open(id);
      const unprepared = founders.filter((id) => this.#supervisor.stateOf(id).roster?.registrarKeys === undefined);
      return [registrar, ...unprepared, ...cutOff];
    } catch (error) {
      if (!(error instanceof OperationDeclined)) throw error;
      this.#end(command, { declined: `${error.declined}: ${error.message}` });
      return [];
    }
  }

  #attempt(command: OwnerCommand): void {
    const { node, name } = command;
    const input = this.#inputOf(command);
    if (input === undefined) return;

    const next = { ...command, attempts: command.attempts + 1, isUnderWay: true };
    const privateFields = name === join ? ['invitation'] : [];
    this.#replace(command, next);
    this.#supervisor.operate(node, { id: attemptOf(next), name, input, privateFields });
  }

  /** Undefined while a site waits for its invitation. */
  #inputOf({ node, name, input, attempts }: OwnerCommand): ValueMap | undefined {
    const { invitations } = this.#state;
    if (name === join) {
      const invitation = invitations[String(input['invitation'] ?? node)];
      const { needsAddress } = this.#supervisor.network.roles[roleOf({ id: node })]!;
      const hasCarrier = this.#supervisor.network.sites.some((site) => site.node === node && site.mates.length > 0);
      return invitation === undefined ? undefined : { invitation, ...(needsAddress && !hasCarrier && addressOf(node)) };
    }
    if (name === prepareKeys) {
      const scheme = vaultSignatureScheme(this.#supervisor.parts);
      return { keys: deriveSpareKeys(this.#recoveryKey, firstKeyOf(this.roster), scheme) };
    }
    if (name !== invite || attempts === 0) return input;

    // The broken attempt may have signed an invitation that no site holds. That one is replaced.
    const isLost = ({ id }: RosterEntry): boolean => this.#membershipOf(id) === 'invited' && !this.#holdsInvitation(id);
    const lost = this.roster.nodes.find((entry) => roleOf(entry) === input['role'] && isLost(entry));
    return lost === undefined ? input : { ...input, role: lost.id };
  }

  /** The steward of a node has ended an operation. */
  answered(node: NodeId, attempt: string, outcome: OperationOutcome, shown?: Value): void {
    if (attempt === openOperation.name) {
      this.#set({ open: [...this.#state.open, node] });
      return this.advance();
    }

    const command = this.#state.errands.find((one) => one.isUnderWay && attemptOf(one) === attempt);
    if (command === undefined) return;
    if ('declined' in outcome && this.#isTransient(command, outcome.declined)) {
      return this.#replace(command, { ...command, isUnderWay: false });
    }

    if ('result' in outcome && command.name === invite) {
      const { node: invited, invitation } = outcome.result as { node: NodeId; invitation: Uint8Array };
      this.#set({ invitations: { ...this.#state.invitations, [invited]: new TextDecoder().decode(invitation) } });
    }
    const isExplained = 'declined' in outcome && outcome.message !== undefined;
    this.#end(command, isExplained ? { declined: `${outcome.declined}: ${outcome.message}` } : outcome, shown);
  }

  #isTransient({ name, node }: OwnerCommand, reason: string): boolean {
    if (name === join && reason === 'notJoined') return this.#membershipOf(node) !== 'removed';
    return transientDeclines.has(reason);
  }

  stewardStopped(node: NodeId): void {
    this.#set({ open: this.#state.open.filter((id) => id !== node) });
    for (const command of this.#state.errands.filter((one) => one.node === node && one.isUnderWay)) {
      const isRepeatable = this.#supervisor.work?.isRepeatable(command.name) ?? true;
      if (isRepeatable) this.#replace(command, { ...command, isUnderWay: false });
      else this.#end(command, { declined: 'outcomeUnknown' });
    }
  }

  save(): Value {
    return this.#state;
  }

  load(saved: Value): void {
    this.#state = saved as State;
  }
}
