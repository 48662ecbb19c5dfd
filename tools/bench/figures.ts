/** Figures that are not events a second: whole commands, a process that runs many times, and rules of aggregation. */
import { checkerFigures } from './checker.ts';
import { helpCommand, mainJob } from './commands.ts';
import type { FigureSource } from './figure.ts';
import { huntMemory, huntSpeed } from './hunt.ts';
import { longLog } from './long-log.ts';
import { longRun } from './long-run.ts';
import { besidePyTorch, jobBesidePyTorch } from './pytorch.ts';
import { reportCommand } from './report.ts';
import { ruleFigures } from './rules.ts';
import { besideSimPy } from './simpy.ts';
import { studySpeed } from './study.ts';
import { tableFigures } from './table.ts';

export const figures: readonly FigureSource[] = [
  { name: 'main-job', take: mainJob },
  { name: 'help', take: helpCommand },
  { name: 'report', take: reportCommand },
  { name: 'rules', take: ruleFigures },
  { name: 'pytorch', take: besidePyTorch },
  { name: 'tfjs-job', take: jobBesidePyTorch },
  { name: 'table', take: tableFigures },
  { name: 'study', take: studySpeed },
  { name: 'hunt', take: huntSpeed },
  { name: 'hunt-memory', take: huntMemory },
  { name: 'checker', take: checkerFigures },
  { name: 'sphinx', take: async (repeat) => (await import('./sphinx.ts')).sphinxFigures(repeat) },
  { name: 'mix', byNameOnly: true, take: async (repeat) => (await import('./mix.ts')).measureMix(repeat) },
  { name: 'webgpu', take: async (repeat) => (await import('./webgpu.ts')).webGpuFigures(repeat) },
  { name: 'vm', take: async (repeat) => (await import('./vm.ts')).vmFigures(repeat) },
  { name: 'vm-gas', byNameOnly: true, take: async (repeat) => (await import('./vm.ts')).vmGasFigures(repeat) },
  { name: 'dp-sgd', take: async (repeat) => (await import('./dp-sgd.ts')).dpSgdFigures(repeat) },
  { name: 'useful-work', take: async (repeat) => (await import('./useful-work.ts')).usefulWorkFigures(repeat) },
  {
    name: 'integer-accuracy',
    byNameOnly: true,
    take: async (n) => (await import('./integer-accuracy.ts')).integerAccuracyFigures(n),
  },
  {
    name: 'language-accuracy',
    byNameOnly: true,
    take: async () => (await import('./language-accuracy.ts')).languageAccuracyFigures(),
  },
  {
    name: 'market-jobs',
    byNameOnly: true,
    take: async (repeat) => (await import('./market.ts')).marketJobsFigures(repeat),
  },
  {
    name: 'libp2p-programs',
    byNameOnly: true,
    take: async (repeat) => (await import('./libp2p-programs.ts')).libp2pProgramFigures(repeat),
  },
  { name: 'consensus', take: async () => (await import('./consensus.ts')).consensusFigures() },
  {
    name: 'large-chain',
    byNameOnly: true,
    take: async (repeat) => (await import('./consensus.ts')).largeChainFigures(repeat),
  },
  { name: 'shaping', byNameOnly: true, take: async (repeat) => (await import('./shaping.ts')).shapingFigures(repeat) },
  {
    name: 'llama-cpp',
    byNameOnly: true,
    take: async (repeat) => (await import('./llama-cpp.ts')).besideLlamaCpp(repeat),
  },
  { name: 'own-roles', take: async (repeat) => (await import('./own-roles.ts')).measureOwnRoles(repeat) },
  { name: 'simpy', byNameOnly: true, take: besideSimPy },
  { name: 'trainer', byNameOnly: true, take: async (repeat) => (await import('./trainer.ts')).trainerFigures(repeat) },
  {
    name: 'secure-sum',
    byNameOnly: true,
    take: async (repeat) => (await import('./secure-sum.ts')).secureSumFigures(repeat),
  },
  {
    name: 'large-models',
    byNameOnly: true,
    take: async (repeat) => (await import('./large-models.ts')).largeModelFigures(repeat),
  },
  {
    name: 'large-live',
    byNameOnly: true,
    take: async (repeat) => (await import('./large-live.ts')).compareWithRelease(repeat),
  },
  {
    name: 'large-live-flower',
    byNameOnly: true,
    take: async (repeat) => (await import('./large-live.ts')).compareWithFlower(repeat),
  },
  {
    name: 'large-live-scaling',
    byNameOnly: true,
    take: async (repeat) => (await import('./large-live.ts')).compareSizes(repeat),
  },
  {
    name: 'flower',
    byNameOnly: true,
    take: async (repeat) => (await import('./flower-rounds.ts')).besideFlower(repeat),
  },
  {
    name: 'flower-hunt',
    byNameOnly: true,
    take: async (repeat) => (await import('./flower-project.ts')).measureHunts(repeat),
  },
  {
    name: 'flower-run',
    byNameOnly: true,
    take: async (repeat) => (await import('./flower-project.ts')).compareRuns(repeat),
  },
  { name: 'pfl', byNameOnly: true, take: async (repeat) => (await import('./pfl.ts')).besidePfl(repeat) },
  { name: 'byzfl', byNameOnly: true, take: async (repeat) => (await import('./byzfl.ts')).besideByzfl(repeat) },
  { name: 'long-log', byNameOnly: true, take: longLog },
  { name: 'long-run', byNameOnly: true, take: longRun },
  {
    name: 'fifty-processes',
    byNameOnly: true,
    take: async (repeat) => (await import('./live-processes.ts')).fiftyProcesses(repeat),
  },
  {
    name: 'live-fail-over',
    byNameOnly: true,
    take: async (repeat) => (await import('./live-processes.ts')).liveFailOver(repeat),
  },
  {
    name: 'layer-servers',
    byNameOnly: true,
    take: async (repeat) => (await import('./layer-servers.ts')).layerServerFigures(repeat),
  },
  {
    name: 'layer-fail-over',
    byNameOnly: true,
    take: async (repeat) => (await import('./layer-servers.ts')).layerFailOverFigures(repeat),
  },
  {
    name: 'hostile-load',
    byNameOnly: true,
    take: async () => (await import('./hostile-load.ts')).hostileLoadFigures(),
  },
  { name: 'tunnel-fail-over', byNameOnly: true, take: async () => (await import('./tunnel.ts')).failOverFigures() },
  { name: 'tunnel-gap', byNameOnly: true, take: async () => (await import('./tunnel.ts')).gapFigures() },
  {
    name: 'tunnel-throughput',
    byNameOnly: true,
    take: async (repeat) => (await import('./tunnel.ts')).throughputFigures(repeat),
  },
  {
    name: 'carried-training',
    byNameOnly: true,
    take: async (repeat) => (await import('./carried-training.ts')).carriedTrainingFigures(repeat),
  },
  {
    name: 'programs',
    byNameOnly: true,
    take: async (repeat) => (await import('./programs.ts')).programFigures(repeat),
  },
  {
    name: 'postgres',
    byNameOnly: true,
    take: async (repeat) => (await import('./postgres.ts')).postgresFigures(repeat),
  },
  { name: 'http-abuse', byNameOnly: true, take: async () => (await import('./abuse/measure.ts')).abuseFigures() },
  {
    name: 'explorer',
    byNameOnly: true,
    take: async (repeat) => (await import('./explorer.ts')).explorerFigures(repeat),
  },
];
