/**
 * The exit codes of the process. Every verdict class has its own code.
 *
 * 1 means that Orrery itself failed, and is never a verdict about a scenario.
 */
import { exitCodes as verdictExitCodes } from '../judge/verdict.ts';

export const exitCodes = { ...verdictExitCodes, broken: 1 } as const;
