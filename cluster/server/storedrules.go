package server

import (
	"context"

	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

const giveRules = "pass --users-file and --rules-file; a rules file that contains {} confirms that there are no rules"

// bindRules connects the rules of the node with those in the catalog. A restored catalog without a rules file supplies
// its own. Otherwise the catalog records those of the node.
func (n *Node) bindRules() error {
	stored, err := n.engine.Catalog.Rules()
	if err != nil { // statements report an unreadable catalog, and /readyz does
		n.log.Error("cannot read the rules in the catalog", "err", err)
	}
	if n.cfg.Security.RulesFile == "" {
		switch {
		case err != nil && n.policy != nil: // it may become readable, and have rules
			return err
		case stored == nil:
		case stored.Inherited:
			return n.inheritRules(stored)
		case stored.Text != "":
			n.log.Warn("this warehouse was last served with --rules-file; without it, no masks or row filters apply")
		}
	}
	if n.policy != nil {
		n.policy.engine = n.engine
		n.policy.record()
	}
	return nil
}

// inheritRules applies the rules of a restored catalog, or refuses to serve it.
func (n *Node) inheritRules(stored *store.Rules) error {
	const unknown = "this warehouse was restored from a backup of an earlier version, which has no masks or row filters"
	switch {
	case stored.Required:
		return diag.Errorf(diag.Config, unknown).WithHint(giveRules)
	case stored.Unknown:
		n.log.Warn(unknown, "do", giveRules)
		return nil
	case stored.Text == "":
		return nil
	case n.policy == nil:
		return diag.Errorf(diag.Config, "this warehouse was restored with authorization rules, which need authentication").
			WithHint("pass --users-file; to drop the rules, start once with a --rules-file that contains {}")
	}
	rules, err := privileges.ParseRules([]byte(stored.Text))
	if err != nil {
		return diag.Errorf(diag.Config, "the rules in the restored catalog cannot be used: %w", err).WithHint(giveRules)
	}
	n.policy.loaded.Rules = rules
	n.log.Warn("using the rules that were restored with the catalog; pass --rules-file to replace them")
	return nil
}

// record stores the rules in the catalog and its copy, unless that has been done since they were read.
func (p *policy) record() {
	if p.engine == nil {
		return
	}
	p.recording.Lock()
	defer p.recording.Unlock()
	p.mu.Lock()
	text := p.text
	p.mu.Unlock()
	if p.recorded != nil && *p.recorded == text {
		return
	}
	err := p.engine.Catalog.SetRules(text)
	if err == nil {
		p.recorded = &text
		err = p.engine.Mirror.Sync(context.Background())
	}
	if err != nil && !p.failed {
		p.log.Warn("cannot record the rules in the catalog yet, so its backups lack them", "err", err)
	}
	p.failed = err != nil
}
