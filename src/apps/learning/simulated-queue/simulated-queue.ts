/** Joins the parts with which a simulated network runs one training after another. */
import type { SimulatedQueue } from '../../../scenario/invitations/stewardship.ts';
import { judgeEachTraining, TrainingWatch } from './each-training.ts';
import { QueueSupervisor } from './queue-supervisor.ts';
import { checkOwnerCalls } from './simulated-owner.ts';
import { inlineSubmissions, listSubmittedModules, resolveSubmissions } from './submissions.ts';
import { readAssignment, Trainings } from './trainings.ts';

export const simulatedQueue: SimulatedQueue = {
  inlineSubmissions,
  listSubmittedModules,
  resolveSubmissions,
  judgeEachJob: judgeEachTraining,
  prepareJobs(run) {
    const trainings = new Trainings(run);
    checkOwnerCalls(run, trainings.siteRole);
    const players = run.prepared.specifications.filter(({ id }) => trainings.players.includes(id));
    return {
      specifications: players.map((node) => ({
        ...node,
        assign: (assignment) => trainings.specify(node.id, readAssignment(assignment)),
      })),
      superviseWork: (supervisor) => new QueueSupervisor(supervisor, trainings),
      watchJobs: () => new TrainingWatch(trainings),
    };
  },
};
