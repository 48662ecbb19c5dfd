/** The owner of a simulated site, who answers for a training as a line of `operate` says, and otherwise approves. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { roleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { WrittenCall } from '../../../faults/calls/plan.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import type { PreparedRun } from '../../../scenario/invitations/stewardship.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { youngerKey } from '../../../scenario/top-level-keys.ts';
import type { SupervisorParts } from '../../../simulator/supervisor/invited-network.ts';
import type { OwnerPort } from '../trainings/queue-ports.ts';
import { isOwnerOperation } from './job-queue.ts';
import { submitOperation } from './submissions.ts';

type SiteSection = { readonly sites?: unknown; readonly policy?: SitePolicy };

/** The section with a node's site; undefined in a training without `dataset: sites`. */
const findSiteSection = ({ config }: NodeSpecification): SiteSection | undefined =>
  (Object.values(config) as (SiteSection | null)[]).find((section) => section?.sites !== undefined) ?? undefined;

/** Throws `SectionRefused` for a line that answers for an owner who would never be asked. */
export function checkOwnerCalls({ scenario, registry, prepared }: PreparedRun, siteRole: string): void {
  const calls = scenario.calls?.written ?? [];
  const trainings = 1 + calls.filter(({ name }) => name === submitOperation).length;

  function findMistake({ who, input }: WrittenCall): string | undefined {
    if (who.kind !== 'nodes') return 'name the site by its id, or all sites by their role';
    if (Number(input['number']) > trainings) return `the last training is ${trainings}: add a training.submit`;

    for (const node of prepared.specifications.filter(({ id }) => who.nodes.includes(id))) {
      if (roleOf(node) !== siteRole) return `${node.id} is no site: name a ${siteRole}`;
      const section = findSiteSection(node);
      if (section === undefined || section.policy?.approval === 'required' || section.policy?.submittedCode === 'ask') {
        continue;
      }
      return `${node.id} does not ask its owner: write "approval: required" in the policy.yaml of its site`;
    }
    return undefined;
  }

  for (const [index, call] of calls.entries()) {
    const mistake = isOwnerOperation(call.name) ? findMistake(call) : undefined;
    if (mistake !== undefined) throw new SectionRefused(mistake, [youngerKey('operate', registry), String(index)]);
  }
}

type State = {
  /** By the number of a training, whether the owner approves it. No fault makes an owner forget this. */
  readonly decisions: Readonly<Record<number, boolean>>;
  /** These two stand for the files of a live node. */
  readonly request: { readonly id: string; readonly number: number } | null;
  readonly answer: { readonly id: string; readonly isApproved: boolean } | null;
};

/** The simulated `OwnerPort`. */
export class SimulatedOwner implements OwnerPort {
  state: State = { decisions: {}, request: null, answer: null };
  readonly #node: NodeId;
  readonly #parts: SupervisorParts;
  /** The numbers of the trainings for which a line answers. */
  readonly #scripted: readonly number[];

  constructor(node: NodeId, { calls }: ResolvedScenario, parts: SupervisorParts) {
    const isOwn = ({ name, who }: WrittenCall): boolean =>
      isOwnerOperation(name) && who.kind === 'nodes' && who.nodes.includes(node);
    this.#node = node;
    this.#parts = parts;
    this.#scripted = calls?.written.filter(isOwn).map(({ input }) => Number(input['number'])) ?? [];
  }

  /** Whether the site needs its owner's approval for the training of this specification. */
  mustApprove(specification: NodeSpecification, hasCode: boolean = false): boolean {
    const policy = findSiteSection(specification)?.policy;
    if (policy?.submittedCode === 'ask') return hasCode || policy.approval === 'required';
    return this.#scripted.length > 0 || policy?.approval === 'required';
  }

  /** Whether the node is a site whose owner takes no code that a training brings. */
  refusesCode(specification: NodeSpecification, siteRole: string): boolean {
    const section = findSiteSection(specification);
    return roleOf(specification) === siteRole && section !== undefined && section.policy?.submittedCode !== 'ask';
  }

  /** Takes a call of the scenario. If the site has not asked yet, the owner answers as soon as it does. */
  decide(operation: string, number: number): OperationOutcome {
    const { decisions } = this.state;
    if (number in decisions || !this.#scripted.includes(number)) return { declined: 'alreadyAnswered' };

    if (operation !== 'training.ignore') {
      this.state = { ...this.state, decisions: { ...decisions, [number]: operation === 'training.approve' } };
      this.#answerRequest();
    }
    return { result: null };
  }

  #answerRequest(): void {
    const { request, decisions } = this.state;
    if (request === null) return;

    const isApproved = this.#scripted.includes(request.number) ? decisions[request.number] : true;
    if (isApproved === undefined) return;

    this.state = { decisions, request: null, answer: { id: request.id, isApproved } };
    const data = { node: this.#node, ...request, isApproved };
    this.#parts.recorder.observe(this.#node, 'queue-owner-answered', data);
    // Faults and calls may wait for this moment.
    this.#parts.later().world.observed('queue-owner-answered', data, this.#node);
  }

  readAnswer({ id }: TrainingEntry): boolean | undefined {
    return this.state.answer?.id === id ? this.state.answer.isApproved : undefined;
  }

  postRequest({ id, number }: TrainingEntry): void {
    this.state = { ...this.state, request: { id, number } };
    this.#answerRequest();
  }

  withdrawRequest(): void {
    this.state = { ...this.state, request: null };
  }

  /** No backup holds an answer, so a restored site asks again. */
  loseAnswer(): void {
    this.state = { ...this.state, request: null, answer: null };
  }
}
