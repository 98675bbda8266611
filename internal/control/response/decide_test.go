package response

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWaitsEndWhenNothingLooksWorse(t *testing.T) {
	startRate := func(rate float64) edit {
		return func(d *decider) { d.Plan.Ramp.StartRate, d.Step.Share = rate, d.firstStep() }
	}
	pending := func(d *decider) { d.Coverage.IsPending = true }
	automatic := func(d *decider) { d.Step.Hold, d.Step.MaxHold = 10*second, 40*second }
	rules{
		"the hold lasts":                          {at(FullLoad, 100, held(29*second)), "stay"},
		"the hold is over":                        {at(FullLoad, 100), "proceed"},
		"the gate is overridden":                  {at(FullLoad, 100, held(0), func(d *decider) { d.IsOverridden = true }), "proceed"},
		"reports are unreadable":                  {at(FirstDrain, 50, unreadable), "stay"},
		"the step needs no reports":               {at(FirstDeployment, 0, unreadable), "proceed"},
		"reports are behind":                      {at(Ramp, 10, func(d *decider) { d.state.Cover, d.Coverage.ReportedUntil = now, d.Since }), "stay"},
		"an untried colour":                       {at(Ramp, 0, suspect), "proceed"},
		"a suspicion":                             {at(Ramp, 10, suspect, held(time.Minute)), "stay"},
		"a lasting suspicion":                     {at(Ramp, 10, suspect, held(maxSuspicion)), "ask.*without proof: figures.*order"},
		"a pending gate":                          {at(Ramp, 10, pending), "stay"},
		"a gate that stays pending":               {at(Ramp, 10, pending, held(maxSuspicion)), "proceed"},
		"a young suspicion at full load":          {at(FullLoad, 100, suspect, held(74*second)), "stay"},
		"an old suspicion at full load":           {at(FullLoad, 100, suspect, held(75*second)), "store experiment.*green gets 50%"},
		"too few requests":                        {at(Ramp, 5, approaching, automatic), "stay"},
		"the longest hold":                        {at(Ramp, 5, approaching, automatic, held(40*second)), "store follow"},
		"the second colour begins":                {at(SecondColor, 100), "store approach.*green gets 10%"},
		"a busy ramp begins below its first step": {at(Ramp, 0, startRate(0.4)), "store approach.*blue gets 1%"},
		"the load test begins":                    {at(FirstDrain, 50), "store approach.*green gets 60%.*Carried:0.5 "},
		"the load test begins at its first share": {at(FirstDrain, 40), "store approach.*green gets 60%"},
		"queues have just moved":                  {at(FirstDrain, 0, approaching, withQueues, held(29*second)), "stay"},
		"queues keep up":                          {at(FirstDrain, 0, approaching, withQueues), "store follow"},
		"queues fall behind":                      {at(FirstDrain, 0, approaching, withQueues, found(finding.GrowingWait, green, 0), held(59*second)), "stay"},
		"a stall in the ramp":                     {at(Ramp, 10, suffers(blue, finding.Undone, second), told), "stay"},
		"a lasting stall in the ramp":             {at(Ramp, 10, suffers(blue, finding.Undone, maxSuspicion), told), "ask.*promote accepts the harm"},
		"the ramp relieves the old code":          {at(Ramp, 10, fails(green, second), told), "proceed"},
		"no work shows a recovery":                {at(Ramp, 10, while(Holding), with(finding.Finding{Kind: finding.Unrecovered, Since: now.Add(-maxSuspicion)})), "ask.*too little work"},
	}.check(t)
}

func TestPeopleAreToldOnce(t *testing.T) {
	lostRuns := found(finding.LostRuns, sdk.Neutral, stats.Certain)
	rules{
		"harm":                               {at(FirstDeployment, 0, fails(green, second)), `tell.*Incidents:\[{`},
		"the same episode":                   {at(FirstDeployment, 0, fails(green, 0), func(d *decider) { d.state.Told.Episode = now }), "proceed"},
		"a stall in an experiment":           {at(FullLoad, 50, suspecting(Code), suffers(blue, finding.Undone, second)), "tell"},
		"a difference":                       {at(Ramp, 10, suspect, found(finding.Different, blue, 0)), "ask"},
		"a difference in a wait of the plan": {at(Ramp, 10, suspect, found(finding.Different, blue, 0), while(Waiting)), "stay"},
		"lost runs in the load test":         {at(FirstDrain, 0, approaching, lostRuns), "store experiment.*blue gets 50%"},
		"lost runs later":                    {at(Ramp, 10, lostRuns), "tell.*LostRuns:true"},
		"lost runs stop the release":         {at(FirstDrain, 50, undraining(ClosedGate), lostRuns), "fail stop.*lock"},
		"a stop in a pause":                  {at(LastWatch, 50, during(InStop{message.Text("why")}), while(Halted)), "stay stop"},
		"a stop after a pause":               {at(LastWatch, 50, during(InStop{message.Text("why")})), "fail stop: why"},
	}.check(t)
}

func TestFallbacksAndComparisons(t *testing.T) {
	fallback := during(InFallback{move(50, 10)})
	comparison := during(InExperiment{Move: move(100, 85)})
	twice := func(ago time.Duration) edit { return tried(Attempts{Comparisons: 2, FailuresEnd: now.Add(-ago)}) }
	traffic := func(rate float64) edit { return func(d *decider) { d.Load.Traffic = rate } }
	rules{
		"plain failures":                    {at(Ramp, 50, suspect, plainly), "store fallback.*blue gets 10%.*Fallbacks:1"},
		"no third fallback":                 {at(Ramp, 50, suspect, plainly, tried(Attempts{Fallbacks: 2})), "stay"},
		"a move has just harmed":            {at(Ramp, 50, suspect, plainly, tried(Attempts{TakenBackAt: now})), "stay"},
		"a move has harmed long ago":        {at(Ramp, 50, suspect, plainly, tried(Attempts{TakenBackAt: now.Add(-maxSuspicion)})), "store fallback"},
		"too few reports":                   {at(Ramp, 10, fallback, held(19*second)), "stay"},
		"the suspicion has passed":          {at(Ramp, 10, fallback, held(minComparison)), "store resume.*blue gets 50%"},
		"the old code is worse in the ramp": {at(Ramp, 10, fallback, greenToo, found(finding.WorseLately, green, stats.Certain)), `store resume.*\[old-code`},
		"an operator decides":               {at(Ramp, 10, fallback, while(Asking)), "stay"},
		"the suspicion lasts":               {at(Ramp, 10, fallback, suspect, held(maxSuspicion)), "ask.*first step"},
		"failures":                          {at(FullLoad, 100, fails(blue, second), traffic(4)), "store experiment.*green gets 15%"},
		"failures at unknown traffic":       {at(FullLoad, 100, fails(blue, second), traffic(0)), "store experiment.*green gets 15%"},
		"failures at low traffic":           {at(FullLoad, 100, fails(blue, second), traffic(3)), "store experiment.*green gets 45%"},
		"failures before the full load":     {at(FullLoad, 50, fails(blue, second)), "tell"},
		"failures without a verdict":        {at(FullLoad, 100, fails(blue, second), uncompared), "tell"},
		"slowness":                          {at(FullLoad, 100, slower, tried(Attempts{SlownessEnd: now.Add(-experimentMemory)})), `store experiment.*50% \[slowness`},
		"slowness in the drain":             {at(FullLoad, 100, slower, while(Working)), "stay"},
		"slowness again":                    {at(FullLoad, 100, slower, tried(Attempts{SlownessEnd: now})), "proceed"},
		"slowness cannot be compared":       {at(FullLoad, 50, suspecting(Slowness), stuckAt(100)), "store resume.*no result.*SlownessEnd:2"},
		"a prompt relapse":                  {at(FullLoad, 100, fails(blue, second), twice(44*second)), "fail.*whenever"},
		"a late relapse":                    {at(FullLoad, 100, fails(blue, second), twice(relapseTime)), "ask.*whenever"},
		"a relapse by the verdict":          {at(FullLoad, 100, failsMoreThanEarlier, suspect, twice(second)), "ask.*whenever"},
		"old comparisons":                   {at(FullLoad, 100, fails(blue, second), twice(experimentMemory)), "store experiment"},
		"no result yet":                     {at(FullLoad, 85, comparison, suspect, held(maxSmallShare)), "store experiment.*50%.*Before:{Blue:100 "},
		"cleared":                           {at(FullLoad, 85, comparison), "store resume.*Comparisons:1.*Cover:2"},
		"the old code is worse":             {at(FullLoad, 85, comparison, greenToo, found(finding.WorseLately, green, stats.Certain)), `store resume.*taken back.*\[old-code`},
		"failures outweigh that":            {at(FullLoad, 85, comparison, suspect, greenToo, found(finding.WorseLately, green, stats.Certain), found(finding.FailsMore, blue, stats.Noticeable)), "stay"},
		"harm without a cause":              {at(FullLoad, 50, suspecting(Code), fails(blue, maxSuspicion)), "ask.*unknown"},
		"the harm is accepted":              {at(FullLoad, 50, suspecting(Code), accepted(harmFinding)), `store resume: an operator.*Accepted:\[\]`},
	}.check(t)
}

func TestQuestionKeepsTheProtection(t *testing.T) {
	asking, comparison := while(Asking), during(InExperiment{Move: move(100, 85)})
	rules{
		"the old code gets a share":      {at(FullLoad, 100, asking, fails(blue, second)), "store experiment.*green gets 15%"},
		"the comparison is widened":      {at(FullLoad, 85, asking, comparison, fails(blue, second), held(maxSmallShare)), "store experiment.*green gets 50%"},
		"a proof aborts":                 {at(FullLoad, 85, asking, comparison, found(finding.Worse, blue, stats.Certain)), "fail"},
		"the ramp falls back":            {at(Ramp, 50, asking, suspect, plainly), "store fallback.*blue gets 10%"},
		"the comparison does not end":    {at(FullLoad, 85, asking, comparison, held(maxSuspicion)), "stay experiment"},
		"an outage raises the share":     {at(FullLoad, 25, fails(blue, second), greenToo), "store experiment.*green gets 50%"},
		"but not during a question":      {at(FullLoad, 25, asking, fails(blue, second), greenToo), "tell follow"},
		"a share from an operator stays": {at(FullLoad, 100, asking, fails(blue, second), byHand, told), "stay follow"},
	}.check(t)
}

func TestStepsNeedEvidence(t *testing.T) {
	onlyGreen := served(green, 600, 600)
	rules{
		"a service is untried":         {at(FullLoad, 100, held(2*maxSuspicion), func(d *decider) { d.Coverage.AwaitsRequests = true }), "stay"},
		"both colours were compared":   {at(FullLoad, 50, suspecting(Code), onlyGreen, served(blue, 1, 1)), "store resume"},
		"a colour has had no requests": {at(FullLoad, 50, suspecting(Load), onlyGreen, held(maxSuspicion-second)), "stay experiment"},
		"its share may be too small":   {at(FullLoad, 85, during(InExperiment{Move: move(100, 85)}), served(blue, 9, 9), held(maxSmallShare)), "store experiment.*green gets 50%"},
		"that lasts":                   {at(FullLoad, 50, suspecting(Load), onlyGreen, held(maxSuspicion)), "ask.*blue has got no requests"},
		"an operator has answered":     {at(FullLoad, 50, suspecting(Code), onlyGreen, accepted(harmFinding)), "store resume: an operator"},
	}.check(t)
}

func TestLoadAndOutsideCauses(t *testing.T) {
	capped := func(p plan.Percent) edit { return func(d *decider) { d.Plan.Caps.Share = p } }
	relapse := tried(Attempts{ExpectsRelapse: true, LeftShare: split(100)})
	rules{
		"a load is carried":                    {at(Ramp, 20, held(briefHold), func(d *decider) { d.Load.SustainedGrowth = 2 }), "proceed.*Carried:1.6 "},
		"the load test counts by itself":       {at(FirstDrain, 20, carried(0.5), while(Working)), "stay.*Carried:0.5 "},
		"overload of the new code":             {at(FullLoad, 100, carried(0.7), fails(blue, second)), `store experiment.*\[load.*Overload:{From:2`},
		"overload by the verdict":              {at(FullLoad, 100, rush, failsMoreThanEarlier), `store experiment.*\[rush`},
		"a growth within the margin":           {at(FullLoad, 100, fails(blue, second), func(d *decider) { d.Load.Growth = loadMargin }), "store experiment.*15%"},
		"a relapse needs no proof":             {at(FullLoad, 100, rush, relapse, found(finding.Harm, blue, stats.Noticeable)), "store experiment"},
		"the overload lasts until the publish": {at(FullLoad, 50, suspecting(Load), stuckAt(100), while(Working)), "stay.*Overload:{From:2"},
		"a rush in the ramp":                   {at(Ramp, 10, rush, fails(green, second)), "store experiment.*Overload:{From:0"},
		"a cap of a half":                      {at(Ramp, 10, rush, fails(green, second), capped(5000)), "store experiment"},
		"a lower cap":                          {at(Ramp, 10, rush, fails(green, second), capped(4000)), "tell"},
		"a rush in a wait of the plan":         {at(Ramp, 10, rush, fails(green, second), while(Waiting)), "tell"},
		"a drain by hand":                      {at(FirstDrain, 20, fails(green, second), byHand), "tell"},
		"the rush lasts":                       {at(FullLoad, 50, suspecting(Load), rush), "stay.*Suspect:rush"},
		"the rush does not end":                {at(FullLoad, 50, suspecting(Rush), rush, held(maxSuspicion)), "store resume.*Overloads:1 ExpectsRelapse:true"},
		"the rush has ended":                   {at(FullLoad, 50, suspecting(Rush), relapse), "store resume: the traffic has fallen"},
		"the limit":                            {at(FullLoad, 50, during(InExperiment{Move: move(80, 50), Suspect: Load}), carried(0.7), tried(Attempts{Overloads: 2})), `ask.*carried 21 .*gets 32;.*step \[load`},
		"the drain begins again":               {at(FirstDrain, 50, undraining(Load), held(briefHold)), "store resume.*RestoredAt:2.*Cover:2"},
		"the drain is stuck":                   {at(FirstDrain, 50, undraining(Load), stuckAt(20)), "fail stop.*could not be taken back"},
		"no recovery after the drain":          {at(FirstDrain, 50, undraining(Load), fails(green, second), held(maxRecovery)), "fail stop.*not recovered"},
		"relief outweighs harm":                {at(FullLoad, 50, suspecting(Load), suspect, greenToo, found(finding.WorseLately, green, stats.Certain), served(green, 90, 100)), "stay"},
		"no relief":                            {at(FullLoad, 50, suspecting(Load), greenToo, found(finding.WorseLately, green, stats.Certain), served(green, 75, 100)), "store resume.*taken back"},
		"an outage in the drain":               {at(FirstDrain, 20, fails(green, second), blueToo), "store experiment.*drain is taken back"},
		"an outage at full load":               {at(FullLoad, 85, fails(blue, second), greenToo), `store experiment.*\[outside`},
		"the idle colour seems worse":          {at(FullLoad, 85, fails(blue, second), greenToo, told, found(finding.WorseAtShare, green, stats.Noticeable)), "stay"},
		"a long outage":                        {at(FullLoad, 50, suspecting(Outside), fails(blue, maxSuspicion), greenToo), "ask.*outside.*HasHarmOutlasted:true"},
		"the outage ends with the move":        {at(FullLoad, 50, suspecting(Outside)), "store resume.*Comparisons:1"},
		"the same in the drain":                {at(FirstDrain, 50, undraining(Outside)), "store resume.*Overloads:1"},
		"the same for the third time":          {at(FirstDrain, 50, undraining(Outside), tried(Attempts{Overloads: 2})), "fail stop.*add capacity"},
	}.check(t)
}

func TestWitness(t *testing.T) {
	harm := fails(blue, witnessDelay)
	witness := func(percent int) edit { return during(InWitness{move(100, 100-percent)}) }
	compared := during(InExperiment{Move: move(100, 50), HasWitness: true})
	worse := found(finding.Worse, blue, stats.Certain)
	rules{
		"it is announced":                       {at(SecondDeployment, 100, harm), "tell.*old code again"},
		"too early":                             {at(LastWatch, 50, fails(blue, 59*second), greenToo, told), "stay"},
		"both suffer":                           {at(LastWatch, 50, harm, greenToo, told, while(Working)), "deploy"},
		"an operator decides":                   {at(LastWatch, 50, harm, greenToo, told, while(Asking)), "stay"},
		"the release ends":                      {at(LastWatch, 50, harm, greenToo, told, while(Working), func(d *decider) { d.Step.Kind = plan.Finish }), "stay"},
		"a rush has ended":                      {at(LastWatch, 50, harm, greenToo, told, func(d *decider) { d.Load.RushAt = now.Add(-witnessDelay) }), "deploy"},
		"green suffers less":                    {at(LastWatch, 50, harm, greenToo, told, found(finding.WorseLately, blue, stats.Suspicious)), "stay"},
		"green shows nothing":                   {at(LastWatch, 50, harm, told, held(maxSmallShare)), "deploy"},
		"green may be better":                   {at(LastWatch, 50, harm, told, held(maxSmallShare), found(finding.WorseLately, blue, stats.Possible)), "stay"},
		"no witness, and an outage may end":     {at(LastWatch, 50, fails(blue, maxSuspicion-second), told, withoutWitness), "stay"},
		"no witness, and the harm lasts":        {at(LastWatch, 50, fails(blue, maxSuspicion), told, withoutWitness), "fail stop"},
		"no witness, and slowness lasts":        {at(LastWatch, 50, suffers(blue, finding.Slowness, maxSuspicion), told, withoutWitness), "fail stop"},
		"it begins well":                        {at(FullLoad, 95, witness(5), found(finding.WorseAtShare, blue, stats.Noticeable)), "stay"},
		"it keeps doing better":                 {at(FullLoad, 95, witness(5), found(finding.WorseAtShare, blue, stats.Noticeable), held(maxSmallShare)), "store experiment.*HasWitness:true"},
		"it does no worse":                      {at(FullLoad, 95, witness(5), held(maxSmallShare)), "store experiment"},
		"it seems worse":                        {at(FullLoad, 95, witness(5), found(finding.WorseAtShare, green, stats.Noticeable), held(maxSuspicion)), `ask.*\[old-code`},
		"it stalls":                             {at(FullLoad, 95, witness(5), greenToo, found(finding.StallsAlone, green, stats.Certain)), "store dismiss"},
		"it has too few answers":                {at(FullLoad, 95, witness(5), worse, served(green, 4, 4)), "stay"},
		"a difference may still become a proof": {at(FullLoad, 50, compared, suspect, found(finding.Different, blue, 0)), "stay"},
		"a difference lasts":                    {at(FullLoad, 50, compared, suspect, found(finding.Different, blue, 0), held(maxSmallShare)), "ask"},
		"it convicts":                           {at(FullLoad, 95, witness(5), worse, served(green, 5, 5)), "fail"},
		"the harm is accepted":                  {at(FullLoad, 95, witness(5), accepted(harmFinding)), "store resume: an operator"},
	}.check(t)
}

// The plan of a return has the colours swapped, so green is the returning colour here.
func TestReturnAsksNothing(t *testing.T) {
	doubt := found(finding.Suspect, green, stats.Suspicious)
	sparing := during(InSparing{Move: move(50, 100), Color: green, Reason: message.Text("why")})
	rules{
		"it does worse":         {at(Return, 90, found(finding.Worse, green, stats.Certain)), "store spare.*blue gets 100%"},
		"it differs":            {at(Return, 90, doubt, found(finding.Different, green, stats.Certain)), "store spare.*blue gets 100%"},
		"a suspicion waits":     {at(Return, 90, doubt), "stay"},
		"a suspicion lasts":     {at(Return, 90, doubt, held(2*maxSuspicion)), "store spare.*blue gets 100%"},
		"it is drained again":   {at(Return, 100, sparing), "fail stop: why"},
		"an outage never stops": {at(Return, 50, while(After), fails(blue, time.Hour), fails(green, time.Hour), told), "proceed"},
	}.check(t)
}

func TestSparingAndCompletion(t *testing.T) {
	sparing := during(InSparing{Move: move(50, 0), Color: blue})
	alone := found(finding.WorseAtShare, blue, stats.Certain)
	excess := found(finding.Excess, sdk.Neutral, stats.Possible)
	rules{
		"unequal load proves nothing":    {at(SecondColor, 90, fails(blue, second), alone), "tell"},
		"the plan holds the share":       {at(SecondColor, 90, fails(blue, second), alone, while(Holding)), "store spare.*green gets 100%"},
		"too early to ask":               {at(SecondColor, 0, sparing, held(14*second)), "stay"},
		"the question":                   {at(SecondColor, 0, sparing, held(briefHold)), `ask.*Asked:\[processes`},
		"users fare worse":               {at(SecondColor, 0, sparing, served(green, 0, 400)), "store spare.*green gets 50%"},
		"no traffic has moved":           {at(LastWatch, 50, during(InSparing{Move: move(50, 50), Color: blue}), served(green, 0, 400)), "ask"},
		"the past is too old":            {at(SecondColor, 0, sparing, served(green, 0, 400), held(maxRecovery)), "ask"},
		"the other colour suffers alike": {at(SecondColor, 0, sparing, fails(green, second), served(green, 200, 400), held(maxRecovery)), "store resume.*suffers too"},
		"the other colour suffers less":  {at(SecondColor, 0, sparing, fails(green, second), served(green, 300, 400)), "stay"},
		"all is well":                    {at(LastWatch, 50), "proceed"},
		"a bad sum":                      {at(LastWatch, 50, excess), "store follow: users have.*Extensions:1"},
		"a bad extension":                {at(LastWatch, 50, excess, extended(1)), "store follow: worse.*Extensions:2"},
		"two bad extensions":             {at(LastWatch, 50, excess, extended(2), held(time.Minute)), "deploy.*keeps returning"},
		"the sum is accepted":            {at(LastWatch, 50, excess, extended(2), accepted(harmFinding)), "proceed"},
		"harm in the deployment counts":  {at(SecondDeployment, 100, fails(blue, second), extended(1)), "tell.*Completion:{Harm:harm Extensions:1"},
	}.check(t)
}
