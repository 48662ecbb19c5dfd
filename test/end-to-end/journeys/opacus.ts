/** The privacy accountant of Opacus as an oracle. */
import { outputOf } from '../../support/outside-programs.ts';
import { python } from '../../support/python.ts';

type History = readonly [noiseMultiplier: number, samplingRate: number, steps: number];

/** The accountants need only SciPy. Empty modules stand in for the parts of Opacus that would import PyTorch. */
const script = `import importlib.util, json, sys, types
sys.modules["opacus"] = importlib.util.module_from_spec(importlib.util.find_spec("opacus"))
sys.modules["opacus.optimizers"] = types.SimpleNamespace(DPOptimizer=object)
from opacus.accountants import PRVAccountant

for history in json.loads(sys.argv[1]):
    accountant = PRVAccountant()
    accountant.history = [history]
    print(accountant.get_epsilon(1e-5, eps_error=float(sys.argv[2])))`;

/** The ε of each history at δ = 0.00001. Opacus adds `errorMax` to its estimate. */
export function epsilonsOfOpacus(histories: readonly History[], errorMax = 0.01): number[] {
  const printed = outputOf(python, ['-c', script, JSON.stringify(histories), String(errorMax)]);
  return printed.trim().split('\n').map(Number);
}
