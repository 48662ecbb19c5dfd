/** Which rows of a training by a user's own roles `orrery deploy` gives to which node. */
import type { DeployedShares } from '../../../authoring/protocols/sections/section-supplies.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { whyShareLacksConsent } from '../training/consent-features.ts';
import type { PreparedTraining } from './section.ts';
import type { Shares } from './shares.ts';

type Section = ValueMap & PreparedTraining & Shares;

/** Every node reads the blobs under these options. The `share` of a node, if it has one, is its own. */
const readByAll = ['model', 'start', 'firstWeights', 'share', 'public'];

/** Testers also read the test rows, and the trusted root rows of FLTrust, which the option `aggregate` names. */
const readByTesters = [...readByAll, 'test', 'aggregate'];

/** Whether a node has the test rows. `testers` names roles or nodes. */
export const isTester = (node: NodeId, testers: readonly string[]): boolean =>
  testers.includes(node) || testers.includes(parseNodeId(node)?.role ?? '');

function describeShares({ learners, labelsAt, ofNodes }: Section): string {
  const counts = Object.values(ofNodes).map(({ samples, heldOutSamples }) => samples + heldOutSamples);
  const fewest = counts.reduce((a, b) => Math.min(a, b));
  const most = counts.reduce((a, b) => Math.max(a, b));
  const rows = `${fewest === most ? '' : `${fewest} to `}${counted(most, 'training row')}`;
  return labelsAt === undefined
    ? `Each ${learners.role} gets only its own ${rows}`
    : `Each ${learners.role} gets only its own columns of the ${rows}, only ${labelsAt} gets their labels`;
}

function describeRows(section: Section): string[] {
  const { testers, testSamples, publicSamples, labelsAt, aggregate } = section;
  const who = testers.map((tester) => (tester === labelsAt ? tester : `every ${tester}`)).join(' and ');
  const whole = labelsAt === undefined ? '' : ' with all columns and labels';
  const testersClause =
    testers.length === 0 ? 'no node gets test rows' : `${who} gets the ${counted(testSamples, 'test row')}${whole}`;
  const sentences = [`${describeShares(section)}, and ${testersClause}.`];
  if (publicSamples !== undefined) {
    sentences.push(`Every node gets the ${counted(publicSamples, 'public row')} with all columns and labels.`);
  }
  if ('root' in aggregate && aggregate.root !== undefined && testers.length > 0) {
    const root = counted(aggregate.root.samples, 'root row');
    const use = aggregate.name === 'file' ? `the rule of ${aggregate.file}` : 'FLTrust';
    sentences.push(`For ${use}, ${who} also gets ${root}, which are drawn from the training rows of all learners.`);
  }
  return sentences;
}

/**
 * The shares of a training in which the role `learners` trains, and the roles `testers` evaluate. With
 * `allCallProgram`, other roles may ask the trainer too.
 */
export function makeDeployedShares(
  learners: string,
  testers: readonly string[],
  allCallProgram: boolean,
): DeployedShares {
  return {
    useOf(node) {
      const role = parseNodeId(node)?.role ?? '';
      const hasTestRows = isTester(node, testers);
      // Only a node that trains, evaluates or runs a job of the trainer needs the scenario's program, if the scenario has one.
      const callsProgram = allCallProgram || hasTestRows || role === learners;
      return { callsProgram, blobsUnder: hasTestRows ? readByTesters : readByAll };
    },
    whyUnusable: whyShareLacksConsent,
    describe: (prepared) => describeRows(prepared as Section),
  };
}
