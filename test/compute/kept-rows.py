"""A NumPy trainer whose job tells how many bytes its request had, and spoils its rows. For kept-rows.test.ts."""
from orrery_trainer import Strategy, serve


def spoil(job, fails):
    seen = {"bytes": job._head["bytes"], "x": float(job.batch_at(0)[0].sum()), "y": int(job.y.sum()), "rows": len(job.x)}
    seen["isCopy"] = job.x.flags.owndata
    job.x[:], job.y[:] = 7, 7
    if fails:
        raise ValueError("planted")
    return seen


def local(job, weights):
    print("sent", job.worker, "rowsX" in job._arrays, job.x.sum())
    job.x[:] = 7
    return {"weights": weights}


serve(lambda job: {"w": [1.0]}, evaluate=lambda weights, job: {"loss": 1}, jobs=[spoil], strategy=Strategy(local=local))
