package meta

import "dorisgo/rpc/metapb"

func rewriteToPB(j *Rewrite) *metapb.Rewrite {
	if j == nil {
		return nil
	}
	return &metapb.Rewrite{
		Id: j.ID, MetaEpoch: j.MetaEpoch, To: tableToPB(j.To), Distributed: j.Distributed, Since: j.Since, Setbacks: j.Setbacks, StartMs: j.StartMs, TimeoutMs: j.TimeoutMs,
		Shadows: each(j.Shadows, func(s Shadow) *metapb.Shadow {
			return &metapb.Shadow{Partition: partitionToPB(s.Partition), Source: s.Source, Since: s.Since, Cut: s.Cut, Left: s.Left, Filled: s.Filled, Spoiled: s.Spoiled}
		}),
	}
}

func rewriteFromPB(p *metapb.Rewrite) *Rewrite {
	if p == nil {
		return nil
	}
	return &Rewrite{
		ID: p.Id, MetaEpoch: p.MetaEpoch, To: tableFromPB(p.To), Distributed: p.Distributed, Since: p.Since, Setbacks: p.Setbacks, StartMs: p.StartMs, TimeoutMs: p.TimeoutMs,
		Shadows: each(p.Shadows, func(s *metapb.Shadow) Shadow {
			return Shadow{Partition: partitionFromPB(s.Partition), Source: s.Source, Since: s.Since, Cut: s.Cut, Left: s.Left, Filled: s.Filled, Spoiled: s.Spoiled}
		}),
	}
}

func advanceToPB(c *AdvanceRewrite) *metapb.AdvanceRewrite {
	p := &metapb.AdvanceRewrite{TableId: c.TableID, JobId: c.JobID, Step: string(c.Step), Source: c.Source}
	if c.Shadow != nil {
		p.Shadow = partitionToPB(c.Shadow)
	}
	return p
}

func advanceFromPB(p *metapb.AdvanceRewrite, wallMs int64) *AdvanceRewrite {
	c := &AdvanceRewrite{TableID: p.GetTableId(), JobID: p.GetJobId(), Step: RewriteStep(p.GetStep()), Source: p.GetSource(), WallMs: wallMs}
	if p.GetShadow() != nil {
		c.Shadow = partitionFromPB(p.Shadow)
	}
	return c
}
