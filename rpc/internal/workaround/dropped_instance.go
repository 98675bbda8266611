// Defect: by application, a caller of dubbo-go v3.3.2 reads the metadata of an instance when it gets a list
// of instances. If the read fails, it drops the instance until the list changes, which may take days. Remote
// metadata come from Nacos, which confirms a write before it serves the document.
//
// Workaround: a provider waits until it can read its remote metadata before it registers.
//
// Obsolete when: no caller has v3.3.2. Later versions repeat the read.

package workaround

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/metadata/info"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// readBackTimeout limits how long a provider waits for its own metadata. It registers afterwards in any case.
const readBackTimeout = 3 * time.Second

// readBackBackoff spaces the reads of a provider.
var readBackBackoff = backoff.Policy{First: 50 * time.Millisecond, Max: 500 * time.Millisecond}

// ReadBackMetadata makes a provider wait until Nacos serves the metadata that it has written. It applies to the
// metadata reports for Nacos that dubbo-go creates from now on.
func ReadBackMetadata() {
	if inner := extension.GetMetadataReportFactory(constant.NacosKey); inner != nil {
		extension.SetMetadataReportFactory(constant.NacosKey, func() report.MetadataReportFactory { return readBackReportFactory{inner} })
	}
}

type readBackReportFactory struct{ inner report.MetadataReportFactory }

// CreateMetadataReport implements report.MetadataReportFactory.
func (f readBackReportFactory) CreateMetadataReport(url *common.URL) report.MetadataReport {
	inner := f.inner.CreateMetadataReport(url)
	if inner == nil {
		return nil
	}
	return withDefinitionsOf(inner, readBackReport{inner})
}

type readBackReport struct{ report.MetadataReport }

// PublishAppMetadata implements report.MetadataReport. It returns when Nacos serves the document.
func (r readBackReport) PublishAppMetadata(application, revision string, metadata *info.MetadataInfo) error {
	if err := r.MetadataReport.PublishAppMetadata(application, revision, metadata); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), readBackTimeout)
	defer cancel()
	delays := readBackBackoff.Start()
	for r.isMissing(application, revision) {
		if !pause.For(ctx, delays.Next()) {
			break
		}
	}
	return nil
}

// isMissing reports whether Nacos answers that it has no such metadata: dubbo-go then parses an empty text.
// A refused read says nothing about the document.
func (r readBackReport) isMissing(application, revision string) bool {
	_, err := r.GetAppMetadata(application, revision)
	_, isEmpty := errors.AsType[*json.SyntaxError](err)
	return isEmpty
}
