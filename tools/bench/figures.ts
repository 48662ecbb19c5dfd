/**
 * Figures that are not events a second: whole commands, a process that runs many times, and rules of aggregation.
 *
 * Each is loaded on demand, because many only start commands and need nothing of the simulator.
 */
import type { FigureSource } from './figure.ts';

export const figures: readonly FigureSource[] = [
  { name: 'main-job', take: async (repeat) => (await import('./commands.ts')).mainJob(repeat) },
  { name: 'help', take: async (repeat) => (await import('./commands.ts')).helpCommand(repeat) },
  { name: 'report', take: async (repeat) => (await import('./report.ts')).reportCommand(repeat) },
  { name: 'rules', take: async (repeat) => (await import('./rules.ts')).ruleFigures(repeat) },
  { name: 'pytorch', take: async (repeat) => (await import('./pytorch.ts')).besidePyTorch(repeat) },
  { name: 'tfjs-job', take: async (repeat) => (await import('./pytorch.ts')).jobBesidePyTorch(repeat) },
  { name: 'table', take: async (repeat) => (await import('./table.ts')).tableFigures(repeat) },
  { name: 'study', take: async (repeat) => (await import('./study.ts')).studySpeed(repeat) },
  { name: 'hunt', take: async (repeat) => (await import('./hunt.ts')).huntSpeed(repeat) },
  { name: 'hunt-memory', take: async () => (await import('./hunt.ts')).huntMemory() },
  { name: 'checker', take: async (repeat) => (await import('./checker.ts')).checkerFigures(repeat) },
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
  { name: 'simpy', byNameOnly: true, take: async (repeat) => (await import('./simpy.ts')).besideSimPy(repeat) },
  { name: 'trainer', byNameOnly: true, take: async (repeat) => (await import('./trainer.ts')).trainerFigures(repeat) },
  {
    name: 'secure-sum',
    byNameOnly: true,
    take: async (repeat) => (await import('./secure-sum.ts')).secureSumFigures(repeat),
  },
  {
    name: 'site-masks',
    byNameOnly: true,
    take: async (repeat) => (await import('./site-masks.ts')).measureSiteMasks(repeat),
  },
  {
    name: 'large-models',
    byNameOnly: true,
    take: async (repeat) => (await import('./large-models.ts')).largeModelFigures(repeat),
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
  ...(['plain-loop', 'plain-loop-cnn', 'plain-loop-table'] as const).map((name): FigureSource => ({
    name,
    byNameOnly: true,
    take: async (repeat) => (await import('./plain-loop.ts')).besidePlainLoop(name, repeat),
  })),
  {
    name: 'features',
    byNameOnly: true,
    take: async (repeat) => (await import('./features.ts')).measureFeatures(repeat),
  },
  { name: 'pfl', byNameOnly: true, take: async (repeat) => (await import('./pfl.ts')).besidePfl(repeat) },
  { name: 'byzfl', byNameOnly: true, take: async (repeat) => (await import('./byzfl.ts')).besideByzfl(repeat) },
  { name: 'long-log', byNameOnly: true, take: async (repeat) => (await import('./long-log.ts')).longLog(repeat) },
  { name: 'long-run', byNameOnly: true, take: async (repeat) => (await import('./long-run.ts')).longRun(repeat) },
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
