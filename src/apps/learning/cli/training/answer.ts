/** `orrery node training approve` and `decline`: a site's owner answers for the training that its node waits with. */
import { hostname } from 'node:os';
import { printable, printableLines } from '../../../../kernel/text/plain-words.ts';
import { readNodeConfiguration } from '../../../../live/service/configuration/node-configuration.ts';
import { memberFoldersIn } from '../../../../live/service/machine/member-places.ts';
import { orRefuse } from '../../../../platform/refused.ts';
import { shellWord } from '../../../../platform/user-shell.ts';
import { yamlText } from '../../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import { refusalOfProblems } from '../../../../terminal/registrar-client.ts';
import type { NodeVerbFlags } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { readRequest, saveAnswer, type ApprovalRequest } from '../../trainings/approval.ts';
import { explainRenaming } from './renaming.ts';

/** Without `training`, it shows what the site is asked to do, and answers nothing. */
export async function answerTraining(
  training: string | undefined,
  isApproved: boolean,
  { config = 'node.yaml', ...flags }: NodeVerbFlags,
  terminal: Terminal,
): Promise<number> {
  const read = await readNodeConfiguration({
    file: config,
    flags,
    environment: terminal.environment,
    hostname: hostname(),
  });
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  const { id, data: given } = read.configuration;
  const data = memberFoldersIn(given).find((folder) => readRequest(folder) !== undefined) ?? given;
  const request = readRequest(data);
  if (request === undefined) {
    throw new CommandRefused(
      `no training waits for approval at ${id}: a running node asks if its policy has approval: required, or submittedCode: ask`,
    );
  }

  const { number, name } = request;
  if (training === undefined) return showRequest(request, config, terminal);
  if (training !== String(number) && training !== name) {
    const refusal = printable(`the training that waits at ${id} is ${number} (${name}), and not "${training}"`);
    throw new CommandRefused([refusal, ...explainRenaming(name, JSON.parse(request.scenario))].join('\n'));
  }
  orRefuse('write', data, () => saveAnswer(data, request, isApproved));
  const code = request.code === undefined ? '' : `, with the code of the digest ${request.code}`;
  terminal.result(printable(`Training ${number} (${name}) is ${isApproved ? 'approved' : 'declined'}${code}.`));
  return exitCodes.pass;
}

function showRequest(request: ApprovalRequest, config: string, terminal: Terminal): number {
  const { number, name, notes, code } = request;
  const scenario = JSON.parse(request.scenario);
  terminal.result(printable(`Training ${number} (${name}) waits for your answer.`));
  for (const line of explainRenaming(name, scenario)) terminal.result(line);
  if (code !== undefined) {
    terminal.result('It brings code. That code, and what will leave this site, follow the scenario.');
  }
  terminal.result(printableLines(yamlText(scenario).trimEnd()));
  for (const note of notes) terminal.result(note.split('\t').map(printable).join('\t'));
  for (const answer of ['approve', 'decline']) {
    terminal.words(`  npx orrery node training ${answer} ${number} --config ${shellWord(config)}`);
  }
  return exitCodes.pass;
}
